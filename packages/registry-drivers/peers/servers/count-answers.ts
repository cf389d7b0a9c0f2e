import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";

const leastAnswers = 100;
const maxRounds = 400;

/**
 * Makes bursts of calls until each instance has answered a hundred, and reports the counts. Gives up after 20 s of
 * pauses, so a slow machine gets more time.
 *
 * @param call resolves to a text that identifies the instance
 */
export async function assertAllAnswer(t: TestContext, instances: number, call: () => Promise<string>): Promise<void> {
  const counts = new Map<string, number>();
  const inUse = (): number => [...counts.values()].filter((count) => count >= leastAnswers).length;
  for (let round = 0; round < maxRounds && inUse() < instances; round++) {
    const answers = await Promise.all(Array.from({ length: 50 }, () => call()));
    for (const answer of answers) counts.set(answer, (counts.get(answer) ?? 0) + 1);
    await sleep(50);
  }
  const text = `calls by instance: ${JSON.stringify(Object.fromEntries(counts))}`;
  t.diagnostic(text);
  assert.equal(inUse(), instances, text);
}
