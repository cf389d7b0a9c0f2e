// The values that configuration yields, and what a person means by each.
import type { Option } from "./table.ts";

/** Stands for an option that is not given at all. */
export const omitted: unique symbol = Symbol("omitted");

/** Sensible numbers for the options whose names do not suggest one. */
const samples: Readonly<Record<string, number>> = {
  clientShare: 0.4,
  jitter: 0.1,
  least: 0.2,
  longestMs: 60_000,
  maxBindings: 20,
  maxControlFramesPerCall: 50,
  maxDatagramBytes: 1400,
  maxLength: 100,
  maxMetadataBytes: 16_384,
  maxMs: 2000,
  maxOwedEnds: 50,
  panicThreshold: 0.4,
  percentile: 0.9,
  ratio: 0.1,
  share: 0.4,
  threshold: 50,
  ttlMs: 4000,
};

/** Options for which 0 has an evident meaning of its own. Elsewhere a person means "no limit" or "the default" by it. */
const literalZero = new Set(
  `blackoutMs capacity errorPenalty generation graceMs grpcPortOffset holdMs initialDelayMs intervalMs jitter
  joinTimeoutMs least leaveTimeoutMs maxBlockingQueries maxPending maxPercent maxQueued maxQueuedCalls maxTries minCalls
  minDelayMs minEndpoints panicThreshold penaltyMs perSecond port quorum ratio seed share standardDeviations threshold
  timeoutMs weight windowMs`.split(/\s+/),
);

function sampleOf(name: string): number {
  if (name in samples) return samples[name] as number;
  if (name.endsWith("Ms")) return 700;
  return name.endsWith("Bytes") ? 300_000 : 3;
}

/** The values to try. 2³¹ is the first number that overflows a timer or a signed field. */
export function valuesFor({ name, types }: Option): unknown[] {
  const sample = sampleOf(name);
  const values = [undefined, null, Number.NaN, Infinity, 0, -1, String(sample), "", "false", "true", false];
  return types.includes("number") ? [...values, sample, 2 ** 31] : values;
}

/** Whether a correct program may pass the value, and means it literally. */
export function isCorrect({ name, types }: Option, value: unknown): boolean {
  if (value === null) return types.includes("null");
  if (value === false) return types.includes("boolean") || types.includes("false");
  if (typeof value === "string")
    return value !== "" && types.includes("string") && !(types.includes("boolean") && /true|false/.test(value));
  return types.includes("number") && (value === sampleOf(name) || (value === 0 && literalZero.has(name)));
}

/** The values that a person may mean by one that is not correct. If there is none, only an error will do. */
export function meaningsOf({ name, types }: Option, value: unknown): unknown[] {
  if (value === undefined) return [omitted];
  if (types.includes("number")) return numericMeanings(name, value);
  if (types.includes("boolean")) {
    // Pipit parses no text, so one of "true" and "false" must go wrong, even if a use does not show it.
    if (value === "true" || value === "false") return [];
    return value === 0 ? [false] : [omitted, Boolean(value)];
  }
  if (types.includes("string") && (value === 0 || value === -1 || value === Infinity)) return [omitted, String(value)];
  if (types.includes("null")) return [omitted, null];
  if (!types.includes("false")) return [omitted];
  return value === "false" || value === 0 ? [] : [omitted, false];
}

function numericMeanings(name: string, value: unknown): unknown[] {
  if (Number.isNaN(Number(value))) return [];
  if (value === null || value === "") return [omitted];
  if (typeof value === "string") return [Number(value)];
  const unlimited = /Ms$|Bytes$/.test(name) ? 1e8 : 1e6;
  return value === false && literalZero.has(name) ? [omitted, unlimited, 0] : [omitted, unlimited];
}

/** A value as it is written in code. */
export function show(value: unknown): string {
  return typeof value === "string" ? `"${value}"` : String(value);
}
