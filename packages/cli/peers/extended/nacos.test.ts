import assert from "node:assert/strict";
import { test } from "node:test";
import { nacosRegistry } from "pipit/registry/nacos";
import { nacosUser, startNacos } from "../../../registry/peers/extended/nacos-server.ts";
import { pipit } from "../../test/pipit.ts";
import { checkCommands, serveName } from "../../test/registry-commands.ts";

test("the commands find servers in a namespace and group of Nacos, after a login", { timeout: 240_000 }, async (t) => {
  const nacos = await startNacos(3_600);
  t.after(() => nacos.process.close());
  const server = `127.0.0.1:${nacos.port}`;
  const registry = nacosRegistry({ servers: [server], namespace: "shop", nacosGroup: "team", ...nacosUser });
  await using _registry = { [Symbol.asyncDispose]: () => registry.close() };
  await using _a = await serveName("a", registry);
  await using _b = await serveName("b", registry);
  const login = { PIPIT_REGISTRY_USER: nacosUser.user, PIPIT_REGISTRY_PASSWORD: nacosUser.password };
  await checkCommands(`nacos:${server}`, ["--prefix", "shop/team"], login);
  assert.equal((await pipit(["instances", `nacos:${server}`], "", login)).errors, "No services are registered");
});
