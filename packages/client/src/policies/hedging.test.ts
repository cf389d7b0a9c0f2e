import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { Hedging } from "./hedging.ts";

const { get, list } = service("hedging.Test", { get: unary(), list: unary() }).methods;

test("by default a call is hedged at its method's 95th percentile, after at least 1 ms, unless it has ended", async () => {
  const client = { clock: virtualClock(1000) };
  const { clock } = client;
  const ends = Array.from({ length: 32 }, () => new Hedging(client, get, {}).start(() => assert.fail("Hedged")));
  for (const end of ends) await clock.advance(1).then(() => end(true));
  const startMs = clock.now();
  const delaysMs: number[] = [];
  const hedge = (): void => void delaysMs.push(clock.now() - startMs);
  new Hedging(client, get, {}).start(hedge);
  new Hedging(client, get, {}).start(hedge)(false);
  new Hedging(client, list, { initialDelayMs: 0 }).start(hedge);
  await clock.run();
  assert.equal(clock.now(), startMs, "a hedge does not keep the process alive");
  await clock.advance(100);
  assert.deepEqual(delaysMs, [1, 31]);
});
