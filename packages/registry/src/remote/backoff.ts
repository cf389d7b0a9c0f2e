import type { Random } from "@pipit/core";
import { backoffMs as exponentialBackoffMs } from "@pipit/core/internal";

/** Retry delay: 50 to 100 ms, doubling per failure up to 2.5 to 5 s. Short, because servers restart quickly. */
export function backoffMs(failures: number, random: Random): number {
  return exponentialBackoffMs(failures + 1, { baseMs: 75, factor: 2, jitter: 1 / 3, maxMs: 3750 }, random);
}
