import assert from "node:assert/strict";
import { test } from "node:test";
import { RpcError, service, unary } from "@pipit/protocol";
import { seededRandom, virtualClock } from "@pipit/simulation";
import { type ClientOptions, createClient, failback, forking } from "../src/index.ts";
import { ScriptedTransport } from "./support/scripted-transport.ts";

const Store = service("client.Store", {
  get: unary<string, string>({ idempotency: "safe" }),
  add: unary<string, string>(),
  pay: unary<string, string>({ idempotency: "once" }),
});

function rig(options: Partial<ClientOptions> = {}) {
  const clock = virtualClock();
  const transport = new ScriptedTransport();
  transport.onConnect = (connection) => clock.turn(() => connection.ready());
  const client = createClient({ target: "host:1", clock, random: seededRandom(1), transport, ...options });
  return { clock, transport, client };
}

test("the signal in a client's defaults also cancels forking", async () => {
  const caller = new AbortController();
  const { clock, client } = rig({ defaults: { signal: caller.signal } });
  const reply = forking(client, Store.methods.get, "a");
  clock.at(20, () => caller.abort("enough"));
  await clock.runUntil(assert.rejects(reply, { code: "cancelled", cause: "enough" }));
  assert.equal(clock.now(), 20);
});

test("failback does not send a kept call again while it waits for the answer to it", async () => {
  const { clock, transport, client } = rig({ retries: false });
  const later = failback(client, Store.methods.add, { intervalMs: 100 });
  /** Makes a call that the server refuses, so that it is kept. */
  async function keep(text: string): Promise<void> {
    const call = later.call(text);
    await clock.advance(1);
    const error = new RpcError("unavailable", "busy");
    transport.last.calls.pop()?.onFailure({ error, handled: "no", refused: true, retriesReturned: 0 });
    await clock.runUntil(call);
  }
  await keep("a");
  await clock.advance(150);
  await keep("b");
  await clock.advance(150);
  assert.deepEqual(
    transport.last.calls.map(({ request }) => request),
    ["a", "b"],
  );
  for (const _ of "ab") transport.last.answer("done");
  await clock.advance(0);
  assert.equal(later.pending, 0);
});

test("the option idempotency decides whether forking may send a method", async () => {
  const { clock, transport, client } = rig();
  const reply = forking(client, Store.methods.add, "a", { idempotency: "idempotent" });
  await clock.advance(1);
  transport.last.answer("done");
  assert.equal(await clock.runUntil(reply), "done");
  await assert.rejects(forking(client, Store.methods.get, "a", { idempotency: "none" }), /neither safe nor idempotent/);
  await assert.rejects(forking(client, Store.methods.pay, "a", { idempotency: "safe" }), /cannot override "once"/);
  await assert.rejects(forking(client, Store.methods.get, "a", { idempotency: "once" as never }), /expected "none"/);
});

test("the option idempotency decides whether failback repeats a call that may have run", async () => {
  const lost = { error: new RpcError("unavailable", "lost"), handled: "maybe", refused: false } as const;
  for (const [method, idempotency, retries, pending] of [
    [Store.methods.add, "idempotent", false, 1],
    [Store.methods.get, "none", true, 0],
  ] as const) {
    const { clock, transport, client } = rig({ retries });
    using later = failback(client, method, { idempotency });
    const call = later.call("a").catch(() => undefined);
    await clock.advance(1);
    transport.last.calls.pop()?.onFailure({ ...lost, retriesReturned: 0 });
    await clock.runUntil(call);
    assert.deepEqual([later.pending, transport.last.calls.length], [pending, 0]);
  }
});
