/*
 * Zod starts all async refinements and transforms of a schema at once, and abandons their promises when one of them
 * fails. If an abandoned promise rejects, as when a database is down, the process exits. Callers cannot reach these
 * promises, so the functions inside the schema are wrapped in place. Results and errors of every parse stay the same.
 *
 * This works only in Zod's asynchronous mode, where every transform of `zod/mini` returns a promise. For callers that
 * cannot wait, the wrappers of transforms and unions produce the same result without one.
 */
import { classNameOf } from "../../bytes/codec-error.ts";
import { zodChildrenOf } from "./definitions.ts";
import type { MaybeZodSchema, Zod3Definition, ZodInternals } from "./zod-internals.ts";

type Fields = Record<string, unknown>;

const guarded = new WeakSet<object>();
/** Zod's state objects (parse contexts, check payloads) of the validations that have become asynchronous. */
const waiting = new WeakSet<object>();

let promiseCount = 0;

/** Grows when a part of a guarded schema returns a promise. Only differences have a meaning. */
export function promisesMet(): number {
  return promiseCount;
}

/** Whether {@link guardZod} has wrapped a schema. */
export function isGuarded(schema: object): boolean {
  return guarded.has(schema);
}

/** Keeps a schema of Zod 3 or 4 from causing unhandled rejections. Ignores all other values. */
export function guardZod(schema: unknown): void {
  if (!isObject(schema) || guarded.has(schema)) return;
  const { _zod: internals, _def: def }: MaybeZodSchema = schema;
  if (isObject(internals)) {
    guarded.add(schema);
    const { traits } = internals;
    if (traits?.has("$ZodTransform")) {
      if (!traits.has("ZodTransform")) wrapMiniTransform(internals);
      allowSkipping(internals);
    }
    if (traits?.has("$ZodUnion")) wrapUnion(internals);
    // A check may hold schemas too, as `z.property()` does.
    for (const name of ["check", "run"]) wrap(internals, name, () => guardZod4Parts(internals));
  } else if (isObject(def) && typeof schema["_parseSync"] === "function") {
    guarded.add(schema);
    wrap(schema, "_parse", () => guardZod3Parts(def));
  }
}

/** Lets a server encode a reply whose schema has both codecs and transforms, which Zod cannot run backwards. */
function allowSkipping(internals: ZodInternals): void {
  const { run } = internals;
  internals.run = (payload, context) => {
    if (context.skipsTransforms === undefined) return run(payload, context);
    context.skipsTransforms.hasSkipped = true;
    return payload;
  };
}

/** Makes a transform of `zod/mini` return its result directly to a caller that cannot wait. */
function wrapMiniTransform(internals: ZodInternals): void {
  const { def, run } = internals;
  if (classNameOf(def["transform"]) === "AsyncFunction") {
    // In Zod's synchronous mode, this transform would abandon its promise.
    internals.run = (payload, context) =>
      run(payload, context.canWait === false ? { ...context, async: true } : context);
    return;
  }
  // If the function still returns a promise, Zod abandons it and throws. The wrapper then marks the payload as waiting.
  wrap(def, "transform");
  internals.run = (payload, context) => {
    if (context.canWait !== false) return run(payload, context);
    if (context.unionTrial !== undefined) {
      context.unionTrial.hasSkipped = true;
      return pending();
    }
    try {
      return run(payload, { ...context, async: false });
    } catch (error) {
      if (waiting.has(payload)) return pending();
      throw error;
    }
  };
}

/**
 * Keeps which member of a union wins, and so which fields a reply has. Zod prefers the first member that matches without
 * a promise. A trial run therefore skips the transforms of `zod/mini`, which run only if no other member matches.
 * The union then runs again, so the cost grows with the square of the nesting depth of such unions.
 */
function wrapUnion(internals: ZodInternals): void {
  const { def, run } = internals;
  if (def.discriminator !== undefined && def["unionFallback"] !== true) return;
  const runWithTrial: typeof run = (payload, context) => {
    const untouched = { ...payload, issues: [...payload.issues] };
    const unionTrial = { hasSkipped: false };
    // Not a spread: Zod caches the objects of a recursive schema in the context, and a trial leaves them incomplete.
    const { async, abortEarly, canWait } = context;
    const before = promiseCount;
    try {
      const result = run(payload, { async, abortEarly, canWait, unionTrial });
      if (!unionTrial.hasSkipped || (async && !(result instanceof Promise))) return result;
      if (result instanceof Promise) result.catch(ignore);
    } catch (error) {
      if (async || !unionTrial.hasSkipped) throw error;
    }
    // Zod's synchronous mode mishandles the promise of a skipped transform, so this union alone changes the mode.
    const result = async ? run(untouched, context) : runWithTrial(untouched, { ...context, async: true });
    // A promise that stays inside the union is no reason to repeat the whole run.
    promiseCount = before;
    return result;
  };
  internals.run = (payload, context) =>
    context.canWait !== false || context.unionTrial !== undefined
      ? run(payload, context)
      : runWithTrial(payload, context);
}

/** A promise that never settles, so that the steps after it never run. */
function pending(): Promise<never> {
  return new Promise(() => undefined);
}

function guardZod4Parts({ def, innerType, traits }: ZodInternals): void {
  for (const child of zodChildrenOf(def)) guardZod(child);
  guardZod(innerType);
  // A union of one member calls the `run` that the member had before it was wrapped.
  if (traits?.has("$ZodUnion") && def.options?.length === 1)
    for (const member of def.options) guardZod4Parts(member._zod);
}

function guardZod3Parts(def: Zod3Definition): void {
  const { effect, getter } = def;
  if (isObject(effect)) for (const name of ["refinement", "transform"]) wrap(effect, name);
  // `z.lazy` may return a new schema each time.
  if (typeof getter === "function") {
    Reflect.set(def, "getter", (): unknown => {
      const inner: unknown = getter();
      guardZod(inner);
      return inner;
    });
  }
  for (const child of zodChildrenOf(def)) guardZod(child);
}

/**
 * Wraps the Zod method `owner[name]` so that its promises never cause unhandled rejections. `prepare` runs just before
 * the first call, because recursive schemas can be endless.
 */
function wrap(owner: Fields, name: string, prepare?: () => void): void {
  const original = owner[name] as (this: unknown, input: unknown, context: unknown) => unknown;
  if (typeof original !== "function" || guarded.has(original)) return;
  let pendingPrepare = prepare;
  function wrapper(this: unknown, input: unknown, context: unknown): unknown {
    pendingPrepare?.();
    pendingPrepare = undefined;
    const parse = (context ?? input) as object;
    let result: unknown;
    try {
      result = original.call(this, input, context);
    } catch (error) {
      // An exception would skip the code that awaits the earlier promises.
      if (!waiting.has(parse)) throw error;
      result = Promise.reject(error);
    }
    if (result instanceof Promise) {
      promiseCount++;
      waiting.add(parse);
      result.catch(ignore);
    }
    return result;
  }
  guarded.add(wrapper);
  Reflect.set(owner, name, Object.assign(wrapper, original));
}

/** Shared by all promises, since a closure for each would add a tenth to the memory of a validation. */
function ignore(): void {}

function isObject(value: unknown): value is Fields {
  return typeof value === "object" && value !== null;
}
