/**
 * The signal that interceptors get if the caller gave none. It never aborts, and is shared because creating a signal
 * costs as much as a call. To avoid leaks it ignores listeners, and is an empty `AbortSignal.any`, which retains no
 * dependent signals.
 */
export const neverSignal: AbortSignal = Object.defineProperty(joinedOfNone(), "addEventListener", {
  value: () => undefined,
});

function joinedOfNone(): AbortSignal {
  // Safari before 17.4 lacks `any`, and so does the jsdom of Jest 29.
  return "any" in AbortSignal ? AbortSignal.any([]) : new AbortController().signal;
}
