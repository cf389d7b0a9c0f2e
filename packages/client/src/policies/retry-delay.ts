import type { Random } from "@pipit/core";
import { uniform } from "@pipit/core/internal";

/**
 * Delay before retry number `retry`, in milliseconds, with full jitter: uniform in 0 … min(`maxMs`, `baseMs` · 2^(retry
 * − 1)).
 */
export function retryDelayMs(retry: number, options: { baseMs: number; maxMs: number }, random: Random): number {
  let ceilingMs = options.baseMs;
  for (let count = 1; count < retry && ceilingMs < options.maxMs; count++) ceilingMs *= 2;
  return Math.min(ceilingMs, options.maxMs) * uniform(random);
}
