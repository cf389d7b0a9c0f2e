import assert from "node:assert/strict";
import { test } from "node:test";
import { RpcError, service, unary } from "@pipit/protocol";
import { scriptedClient } from "./support/scripted-client.ts";

const { get } = service("client.Hedging", { get: unary<string, string>({ idempotency: "safe" }) }).methods;

for (const [name, succeeds, delayMs] of [
  ["quick failures do not shorten the hedging delay", false, 200],
  ["quick replies shorten the hedging delay, down to minDelayMs", true, 50],
] as const) {
  test(name, async () => {
    const { clock, transport, client, failAttempts } = scriptedClient({
      hedge: { initialDelayMs: 200, minDelayMs: 50 },
    });
    for (let i = 0; i < 64; i++) {
      const ended = client.call(get, "quick").catch(() => undefined);
      await clock.advance(2);
      if (succeeds) transport.last.answer("b");
      else failAttempts({ error: new RpcError("not_found", "No such key"), handled: "yes" });
      await clock.runUntil(ended);
    }
    void client.call(get, "slow");
    await clock.advance(delayMs - 1);
    assert.equal(client.stats().calls.hedges, 0);
    await clock.advance(2);
    assert.equal(client.stats().calls.hedges, 1);
  });
}

test("cancelling a hedged call cancels both attempts", async () => {
  const { clock, transport, client } = scriptedClient({ hedge: { initialDelayMs: 10 } });
  const caller = new AbortController();
  clock.at(20, () => caller.abort());
  await clock.runUntil(assert.rejects(client.call(get, "a", { signal: caller.signal }), { code: "cancelled" }));
  assert.equal(transport.last.cancelledCalls, 2);
});

test("a hedge counts towards retry.maxAttempts", async () => {
  const { clock, client, failAttempts } = scriptedClient({ hedge: { initialDelayMs: 10 }, retry: { maxAttempts: 2 } });
  clock.at(20, failAttempts);
  await clock.runUntil(assert.rejects(client.call(get, "a"), { code: "unavailable" }));
  const { hedges, retries } = client.stats().calls;
  assert.deepEqual({ hedges, retries }, { hedges: 1, retries: 0 });
});
