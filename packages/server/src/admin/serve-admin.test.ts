// test/integration/server/admin.test.ts has the access rules and the rotation, with a real client.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { never, scriptedServer } from "../../test/support/scripted-server.ts";
import { Health, Reflection } from "../built-in.ts";
import { createServer } from "../create-server.ts";
import type { ServerOptions } from "../options.ts";
import { Admin, type AdminStatus } from "./contract.ts";
import { serveAdmin } from "./serve-admin.ts";

async function adminServer(t: TestContext, options?: ServerOptions) {
  const rig = await scriptedServer(t, options);
  serveAdmin(rig.server, { authorize: () => true });
  async function ask(method: keyof typeof Admin.methods = "status"): Promise<AdminStatus> {
    const call = rig.transport.call(Admin.methods[method], {});
    await rig.clock.advance(0);
    return call.replied as AdminStatus;
  }
  return { ...rig, ask };
}

test("status counts open calls, refusals and calls of unknown methods", async (t) => {
  const { transport, methods, call, ask } = await adminServer(t, { maxConcurrentCalls: 1, maxQueuedCalls: 0 });
  for (const _ of ["running", "refused"]) call("unary", never);
  const busy = { name: "server.Scripts", state: "serving", callsPerSecond: 1, errorsPerSecond: 1, inFlight: 1 };
  const activity = ({ services: [first] }: AdminStatus) => ({ ...first, p50Ms: 0, p99Ms: 0 });
  assert.deepEqual(activity(await ask()), { ...busy, refusedPerSecond: 1, p50Ms: 0, p99Ms: 0 });

  for (const method of [methods.unary, methods.other]) transport.acceptor?.onIncompatibleCall?.(method);
  transport.acceptor?.onUnknownMethod?.({ protocol: "pipit", address: "caller:1", message: "No method" });
  const {
    services: [scripts],
    unknownMethodsPerSecond,
  } = await ask();
  assert.deepEqual([scripts?.refusedPerSecond, scripts?.incompatibleMethod, unknownMethodsPerSecond], [3, "other", 1]);
});

test("unary and one-way calls have a latency, but streams do not", async (t) => {
  for (const [method, latencyMs] of [
    ["unary", 8],
    ["oneway", 8],
    ["stream", 0],
  ] as const) {
    const { clock, call, sleep, ask } = await adminServer(t);
    call(method, () => sleep(8).then(() => []));
    await clock.advance(100);
    const [scripts] = (await ask()).services;
    assert.deepEqual(
      [scripts?.callsPerSecond, Math.round(scripts?.p50Ms ?? 0), scripts?.inFlight],
      [1, latencyMs, undefined],
    );
  }
});

test("a change is logged to stderr by default", async (t) => {
  const { ask } = await adminServer(t, { id: "a" });
  const write = t.mock.method(process.stderr, "write", () => true);
  await ask("offline");
  assert.equal(write.mock.calls[0]?.arguments[0], "Server a was set offline by an operator at caller:1\n");
});

test("a token needs 16 characters", () => {
  serveAdmin(createServer(), { token: "x".repeat(16) });
  assert.throws(() => serveAdmin(createServer(), { token: "x".repeat(15) }), /Option token/);
});

test("clients may retry every method of the built-in services", () => {
  const methods = [Admin, Health, Reflection].flatMap((contract) => Object.values(contract.methods));
  assert.deepEqual(
    methods.map(({ name, idempotency }) => `${name} ${idempotency}`),
    ["status safe", "offline idempotent", "online idempotent", "check safe", "list safe", "stats safe"],
  );
});
