/*
 * The wrapper of a part's method. Each part passes a context on to its own parts, and that leads to the watch. A parse of the
 * application that runs meanwhile has no such context, and passes through.
 */
// Tested in test/integration/validation/request-values.test.ts and test/peers/validators/extended/large-requests.test.ts.
import type { ZodPayload } from "@pipit/codec/internal";
import type { Fields } from "../../support/objects.ts";
import { getOrInsert } from "../../support/get-or-insert.ts";
import { regionOf } from "./running-parts.ts";
import { type Frame, skip } from "./frame.ts";
import type { Watch } from "./watch.ts";
import { type Context, Inside, type WatchedPart, type Run } from "./watched-part.ts";

/** The regions that begin with the results of lazy schemas. A lazy schema must not keep its own, which may be new each time. */
const lazyResults = /* @__PURE__ */ new WeakMap<object, Inside>();

/** The validation that is about to run its schema, or the function of a lazy one. Neither gets the context. */
let current: Watch | undefined;

/** Returns what `run` returns, and gives `watch` to the run of its schema that `run` starts. */
export function withWatch<T>(watch: Watch, run: () => T): T {
  const outer = current;
  current = watch;
  try {
    return run();
  } finally {
    current = outer;
  }
}

/** Returns the wrapper for a part's method, or for its current `parse` if `original` is undefined. */
export function wrap(part: WatchedPart, original: Run | undefined): Run {
  const { owner, library, definition, kind, isContainer } = part.is;
  const uncompiled = (owner["bag"] as Fields | undefined)?.["fallbackRun"] as Run | undefined;
  const mayLackFrame = library === "zod4" && uncompiled === undefined && (kind === "lazy" || !isContainer);
  const isCache = "cacheConfig" in definition;
  const receiver = kind === "lazy" && library !== "zod4" ? reportingCopy(part) : undefined;
  // A recursive schema has this function on the stack at each level, so it does little itself.
  return function (input, given) {
    let run = original ?? (owner["parse"] as Run);
    let context = library === "zod3" ? ((input["parent"] as Fields)["common"] as Context) : given;
    if (context.watch === undefined && current?.startsWith(part) === true) context = current.addTo(context);
    const watch = context.watch as Watch | undefined;
    if (watch === undefined) return run.call(this, input, given);
    const caller = watch.frame;
    if (mayLackFrame && caller !== undefined && watch.passes(part, caller)) {
      const { isPassing } = caller;
      caller.isPassing = true;
      const passed = run.call(this, input, context);
      caller.isPassing = isPassing;
      return passed instanceof Promise ? watch.wait(part, caller, passed, 0) : passed;
    }
    const frame = watch.enter(part, input, context);
    if (frame === undefined) return skip(caller, input as unknown as ZodPayload);
    // The code of `z.compile()` takes no steps.
    if (uncompiled !== undefined && watch.size.isLarge) run = uncompiled;
    // Valibot's `cache` would answer other requests with the result that a refusal gives to its parts.
    if (isCache && typeof input["value"] !== "object") context = { ...context, watch: undefined };
    const outer = current;
    let result: unknown;
    try {
      if (receiver !== undefined) current = watch;
      result = run.call(receiver ?? this, input, library === "zod3" ? given : context);
    } finally {
      current = outer;
      result = watch.leave(frame, result);
    }
    return result;
  };
}

/** Copies a lazy schema of Valibot or Zod 3, which calls its function in each run. The copy reports the result. */
function reportingCopy({ schema, is: { library, definition } }: WatchedPart): object {
  function report(watch: Watch, frame: Frame | undefined, inner: object): object {
    if (frame !== undefined && !lazyResults.has(inner)) frame.hasNewParts = true;
    const inside = getOrInsert(lazyResults, inner, () => new Inside(regionOf([inner], "lazy")));
    watch.open(inside);
    watch.meter.step(inside.steps);
    return inner;
  }
  function getter(...args: unknown[]): unknown {
    const watch = current as Watch;
    const inner = (definition["getter"] as (...args: unknown[]) => object)(...args);
    if (!(inner instanceof Promise)) return report(watch, watch.frame, inner);
    return inner.then((settled: object) => report(watch, undefined, settled));
  }
  const copy = Object.create(Object.getPrototypeOf(schema) as object) as object;
  return Object.assign(copy, schema, library === "zod3" ? { _def: { ...definition, getter } } : { getter });
}
