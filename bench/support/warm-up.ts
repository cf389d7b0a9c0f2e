/** The time is steady when this many rounds in a row have not beaten the record. */
const steadyRounds = 3;
/** A round beats the record if it takes less than this share of it. */
const gain = 0.97;

/**
 * Repeats `round` until its time has stopped falling, and warns if `maxRounds` were not enough. `round` returns its time per operation, in
 * any unit. V8 optimizes in steps, so a round should be long enough to contain one: some thousand calls.
 */
export async function warmUp(round: () => number | Promise<number>, maxRounds = 30): Promise<void> {
  let record = Number.POSITIVE_INFINITY;
  let sinceRecord = 0;
  for (let i = 0; i < maxRounds; i++) {
    const time = await round();
    if (time < record * gain) {
      record = time;
      sinceRecord = 0;
    } else if (++sinceRecord === steadyRounds) return;
  }
  console.warn(`The time was not steady after ${maxRounds} rounds of warm-up`);
}
