// What an operator does in the console of Alibaba's Nacos, against a fake server.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { InstanceView, Registry } from "@pipit/core";
import { type NacosRegistryOptions, nacosRegistry } from "../src/nacos/index.ts";
import { registration, suiteService } from "../../registry/test/registry-suite.ts";
import { FakeNacos } from "./remote/fake-nacos.ts";
import { untilListed } from "./remote/reader-suite.ts";
import {
  leaseScene,
  type RemovalScene,
  removalSuite,
  stoppedClock,
  untilCalled,
} from "../../registry/test/removal-suite.ts";

const timeout = 120_000;
const at = (id: string, port = 1) => ({ ...registration(id), port });
const show = ({ id, state, tag, version, metadata }: InstanceView): string =>
  [id, state, tag, version, ...Object.values(metadata).sort()].filter(Boolean).join(" ");

async function start(t: TestContext) {
  const nacos = new FakeNacos();
  nacos.pushDelayMs = 5;
  const address = { ...(await nacos.listen()), onEvent: () => {} };
  const opened: Registry[] = [];
  t.after(() => Promise.all(opened.map((registry) => registry.close())).then(() => nacos.close()));
  const open = (options?: NacosRegistryOptions): Registry => {
    const registry = nacosRegistry({ ...address, ...options });
    opened.push(registry);
    return registry;
  };
  return { nacos, open };
}

function consoleScene(change: (isOut: boolean) => object, options?: NacosRegistryOptions) {
  return async (t: TestContext): Promise<RemovalScene> => {
    const { nacos, open } = await start(t);
    const scene = leaseScene(t, (own) => open({ ...own, ...options }));
    return { ...scene, setOut: (port, isOut) => nacos.editInConsole(suiteService, port, change(isOut)) };
  };
}

const offline = (isOut: boolean): object => ({ enabled: !isOut });

removalSuite("setServing through Nacos", async (t) => leaseScene(t, (await start(t)).open));
removalSuite(
  "weight 0 in the Nacos console",
  consoleScene((isOut) => ({ weight: isOut ? 0 : 1 })),
);
removalSuite("Nacos's offline button", consoleScene(offline), { keepsLast: true });
removalSuite(
  "Nacos's offline button without emptyProtection",
  consoleScene(offline, { emptyProtection: { share: 1 } }),
);

test("a process obeys the console for its own instance", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  const registry = open();
  await registry.register(at("a"));
  await open().register(at("b", 2));
  await registry.watch(suiteService)[Symbol.asyncIterator]().next();
  for (const [edit, ports] of [
    [{ weight: 0 }, [2]],
    [{ weight: 1 }, [1, 2]],
    [{ enabled: false }, [2]],
    [{ enabled: true }, [1, 2]],
  ] as const) {
    nacos.editInConsole(suiteService, 1, edit);
    await untilCalled(registry, ports);
  }
});

test("an empty list from Nacos removes no instance, and the next list that has one does", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  const reader = open({ clock: stoppedClock });
  await open().register(at("a"));
  await untilCalled(reader, [1]);
  await untilListed(reader, "", show, "other");
  nacos.editInConsole(suiteService, 1, { enabled: false });
  // Pushes arrive in order.
  await open().register({ ...at("z"), service: "other" });
  await untilListed(reader, "z up", show, "other");
  await untilCalled(reader, [1]);
  await open().register(at("b", 2));
  await untilCalled(reader, [2]);
});

test("values that the console has saved give way to a later registration, unless edited", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  const metadata = { build: "old", dropped: "dropped", role: "primary" };
  const first = await open().register({ ...at("first"), serving: false, tag: "canary", version: "1", metadata });
  nacos.editInConsole(suiteService, 1, { enabled: false, metadata: { role: "edited", "pipit-rev-zzzzzzzzz": "[" } });
  await first.release();
  const second = await open().register({ ...at("second"), version: "2", metadata: { build: "new", role: "primary" } });
  nacos.editInConsole(suiteService, 1, { enabled: true, weight: 1 });
  const reader = open();
  await untilListed(reader, "second up 2 edited new", show);
  await second.setServing(false);
  await untilListed(reader, "second draining 2 edited new", show);
});

test("metadata that does not fit twice is registered once, with one warning", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  const warn = t.mock.method(process, "emitWarning", () => {});
  const note = "x".repeat(500);
  const first = await open().register({ ...at("first"), metadata: { note } });
  await first.setServing(false);
  await untilListed(open(), `first draining ${note}`, show);
  assert.equal(warn.mock.calls.filter((call) => String(call.arguments[0]).includes("does not fit twice")).length, 1);
  // This entry has the format of Pipit 1.1.
  nacos.editInConsole(suiteService, 1, { weight: 1 });
  await first.release();
  await open().register({ ...at("second"), metadata: { note: "short" } });
  await untilListed(open(), "second up short", show);
});

test("services with one name stay independent after the console has saved one of them", { timeout }, async (t) => {
  const { nacos, open } = await start(t);
  const [writer, reader] = [open({ names: () => "shared" }), open({ names: () => "shared" })];
  const first = await writer.register({ ...at("a"), service: "first" });
  await writer.register({ ...at("a"), service: "second" });
  await first.setServing(false);
  nacos.editInConsole("shared", 1, { weight: 1 });
  await untilListed(reader, "a draining", show, "first");
  await untilListed(reader, "a up", show, "second");
  await first.setServing(true);
  await untilListed(reader, "a up", show, "first");
});
