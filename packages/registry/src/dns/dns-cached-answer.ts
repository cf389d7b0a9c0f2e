/** Consecutive negative answers before cached records are dropped. A single one may be a transient zone failure. */
const negativesBeforeEmpty = 3;

/** Outcome of one DNS query. A `failure` means that the resolver failed, not that the name is missing. */
export type DnsOutcome<T> =
  | { readonly type: "answer"; readonly records: readonly T[]; readonly ttlMs: number | undefined }
  /** A negative answer: the name does not exist (NXDOMAIN), or has no such records. */
  | { readonly type: "negative" }
  /** No answer: SERVFAIL, refused, timed out or unreachable. */
  | { readonly type: "failure"; readonly error: unknown };

/** The cached state of one DNS query. */
export interface CachedAnswer<T> {
  /** Records of the last answer; empty after negative answers; `undefined` before the first answer. */
  readonly records: readonly T[] | undefined;
  /** Number of consecutive negative DNS answers (NXDOMAIN, or no records of the type). */
  readonly negativeCount: number;
}

/** The cached state of a DNS query that has not run yet. */
export const nothingCached: CachedAnswer<never> = { records: undefined, negativeCount: 0 };

/**
 * Applies an outcome to the cached state. An answer replaces the records and a failure keeps them. Cached records are
 * dropped after {@link negativesBeforeEmpty} consecutive negative answers, ignoring failures in between. With nothing
 * cached, the first negative answer applies.
 */
export function updateCachedAnswer<T>(known: CachedAnswer<T>, outcome: DnsOutcome<T>): CachedAnswer<T> {
  switch (outcome.type) {
    case "answer":
      return { records: outcome.records, negativeCount: 0 };
    case "negative": {
      const negativeCount = known.negativeCount + 1;
      const keep = known.records !== undefined && negativeCount < negativesBeforeEmpty;
      return { records: keep ? known.records : [], negativeCount };
    }
    case "failure":
      return known;
    default:
      return outcome satisfies never;
  }
}
