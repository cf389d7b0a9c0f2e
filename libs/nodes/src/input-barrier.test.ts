import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock, seededRandom, simulatedNetwork } from "pipit/testing";
import { InputBarrier, sleep } from "./input-barrier.ts";

/** How long the barrier holds a write after a freeze, if large writes keep arriving for `backlogMs`. */
async function heldMs(freezeMs: number, backlogMs: number): Promise<number> {
  const clock = fakeClock();
  const host = simulatedNetwork({ clock, random: seededRandom(1) }).host("a");
  const barrier = new InputBarrier(host.clock);
  host.freeze();
  await clock.runUntil(sleep(clock, freezeMs));
  host.thaw();
  const thawedMs = clock.now();
  for (let ms = 0; ms < backlogMs; ms += 10) clock.after(ms, () => barrier.countWrite(50_000));
  await clock.runUntil(barrier.wait());
  return clock.now() - thawedMs;
}

test("without a stall the barrier adds no delay, also under load", async () => {
  assert.equal(await heldMs(0, 1000), 0);
});

test("after a stall the barrier waits until the backlog has stopped arriving", async () => {
  assert.ok((await heldMs(1000, 0)) >= 200);
  const ms = await heldMs(1000, 2000);
  assert.ok(ms >= 2200 && ms <= 2300, `${ms} ms`);
});

test("steady load after a stall does not block writes forever", async () => {
  assert.ok((await heldMs(1000, 20_000)) < 6000);
});
