import assert from "node:assert/strict";
import { after, before, type TestContext, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { inspect } from "node:util";
import type { Registry } from "@pipit/core";
import { type NacosRegistryOptions, nacosRegistry } from "../../src/nacos/index.ts";
import { registration, suiteService } from "../../../registry/test/registry-suite.ts";
import { untilListed } from "../../test/remote/reader-suite.ts";
import { type NacosServer, nacosUser, slowLoginClock, startNacos } from "./nacos-server.ts";

const timeout = 240_000;
const tokenSeconds = 15;
const untilExpired = (): Promise<void> => sleep((tokenSeconds + 2) * 1_000);
let nacos: NacosServer;

before(async () => {
  nacos = await startNacos(tokenSeconds);
});
after(() => nacos.process.close());

function open(t: TestContext, options: NacosRegistryOptions): Registry {
  const registry = nacosRegistry({
    servers: [`127.0.0.1:${nacos.port}`],
    ...nacosUser,
    clock: slowLoginClock,
    onEvent: () => {},
    ...options,
  });
  t.after(() => registry.close());
  return registry;
}

test("an expired token is replaced, even if the client's clock missed the expiry", { timeout }, async (t) => {
  const clock = { ...slowLoginClock, now: () => slowLoginClock.now() / 1_000 };
  const writer = open(t, { namespace: "expiry", clock });
  await writer.register(registration("a"));
  await untilExpired();
  await writer.register({ ...registration("b"), port: 2 });
  await untilListed(open(t, { namespace: "expiry" }), "a up, b up");
});

test("readers keep their instances while logins fail, and writes resume afterwards", { timeout }, async (t) => {
  let password = nacosUser.password;
  const options = { namespace: "rotation", password: () => password };
  const lease = await open(t, options).register(registration("a"));
  const reader = open(t, options);
  await reader.watch(suiteService)[Symbol.asyncIterator]().next();
  await untilListed(reader, "a up");
  password = "wrong";
  await untilExpired();
  await assert.rejects(async () => lease.setServing(false), /Cannot announce "a"/);
  await untilListed(reader, "a up");
  password = nacosUser.password;
  await untilListed(reader, "a draining");
});

test("servers log in and register again after Nacos has lost its tokens and data", { timeout }, async (t) => {
  await open(t, { namespace: "wiped" }).register(registration("a"));
  await nacos.process.stop();
  nacos.process.wipe();
  await nacos.process.start();
  await untilListed(open(t, { namespace: "wiped" }), "a up");
});

test("a wrong or missing password fails the registration, and the error has no secret", { timeout }, async (t) => {
  const isRefusal = (error: unknown): boolean => /403/.test(inspect(error)) && !inspect(error).includes("battery");
  for (const login of [{ password: "battery" }, { user: undefined, password: undefined }]) {
    await assert.rejects(open(t, login).register(registration("a")), isRefusal);
  }
});
