// Tested in zod-rejections.test.ts and zod-mini.test.ts of packages/codec/test, and in test/peers/values.
import { isSyncZod, runObjectsSynchronously } from "#sync-zod";
import type { StandardIssue, StandardResult, StandardSchemaV1 } from "../../engine/types.ts";
import { guardZod, promisesMet } from "./guard-zod.ts";
import type { MaybeZodSchema, ZodInternals, ZodPayload, ZodRunContext, ZodSchema } from "./zod-internals.ts";

/** The result of a validation. If it is asynchronous, it is a native promise, whatever the validator returned. */
export type Validation = StandardResult<unknown> | Promise<StandardResult<unknown>>;

/** What the caller of a validator asks of its library. */
export interface RunMode {
  /** Whether the caller accepts a promise. With `false`, a returned promise may never settle. */
  readonly canWait?: boolean;
  /** Whether to ask Zod 4 to stop at the first issue. */
  readonly abortEarly?: boolean;
}

/** How many of Zod's issues get a message in a run that should have stopped early. Zod continues after failed checks. */
const maxIssuesAfterAbort = 100;

/** Validates a value once, as it is. @throws what the validator throws */
export function runValidator(schema: StandardSchemaV1, value: unknown, mode: RunMode): Validation {
  const { canWait, abortEarly = false } = mode;
  // Zod's `~standard.validate` tries a synchronous run first, and starts again when it meets an async refinement.
  const state = zodStateOf(schema);
  if (state !== null) {
    const { async, core } = state;
    if (core !== undefined)
      return async && canWait === false
        ? runWithoutWaiting(core, state, value, abortEarly)
        : runZod4(core, state, value, { async, abortEarly, canWait });
    if (async && canWait === true)
      return (schema as Zod)
        .safeParseAsync(value)
        .then(({ data, error }) => (error ? { issues: error.issues } : { value: data }));
  }
  const standard = schema["~standard"];
  const given = standard.validate(value);
  const isThenable = typeof (given as { readonly then?: unknown }).then === "function";
  const result = isThenable ? Promise.resolve(given) : given;
  if (standard.vendor !== "effect") return result;
  return result instanceof Promise ? result.then(throwDefect) : throwDefect(result);
}

/** Effect reports an exception as an issue that quotes its stack. Only such an issue has no path. */
function throwDefect(result: StandardResult<unknown>): StandardResult<unknown> {
  const [issue] = result.issues ?? [];
  if (issue !== undefined && issue.path === undefined) throw new Error(issue.message);
  return result;
}

/** A schema of Zod 3 or 4 that has the public method `safeParseAsync`. */
interface Zod extends StandardSchemaV1, MaybeZodSchema {
  safeParseAsync(value: unknown): Promise<{ data?: unknown; error?: { issues: readonly StandardIssue[] } }>;
}

function isZod(schema: StandardSchemaV1): schema is Zod {
  const { _zod, safeParseAsync } = schema as Partial<Zod>;
  if (typeof safeParseAsync !== "function") return false;
  return _zod === undefined ? "_parseSync" in schema : typeof _zod.run === "function";
}

/** What is known about a Zod schema that has run. */
interface ZodState {
  /** The internals of Zod 4. Undefined for Zod 3. */
  readonly core: ZodInternals | undefined;
  /** Whether the schema may be asynchronous. Other schemas run synchronously, which is several times as fast. */
  readonly async: boolean;
  /** Whether the schema has met a promise in a run that could not wait. */
  hasMetPromise?: boolean;
  /** A private copy of the schema, which takes a finished run as its value, and only reports the issues. */
  reporter?: ZodSchema & StandardSchemaV1;
}

const states = /* @__PURE__ */ new WeakMap<StandardSchemaV1, ZodState | null>();

/** Returns `null` for a schema of another library. */
function zodStateOf(schema: StandardSchemaV1): ZodState | null {
  let state = states.get(schema);
  if (state === undefined) {
    state = isZod(schema) ? { core: schema._zod, async: !isSyncZod(schema) } : null;
    states.set(schema, state);
    if (state?.async) {
      runObjectsSynchronously(schema as Zod);
      guardZod(schema);
    }
  }
  return state;
}

/**
 * Validates for a caller that cannot wait. Zod's synchronous mode is twice as fast, but mishandles a promise, which need
 * not fail the validation: another member of a union may match. So a run that meets one is repeated in the other mode.
 */
function runWithoutWaiting(core: ZodInternals, state: ZodState, value: unknown, abortEarly: boolean): Validation {
  const run = (async: boolean): Validation => runZod4(core, state, value, { async, abortEarly, canWait: false });
  if (state.hasMetPromise) return run(true);
  const before = promisesMet();
  try {
    const result = run(false);
    if (promisesMet() === before) return result;
    if (result instanceof Promise) result.catch(() => undefined);
  } catch (error) {
    if (promisesMet() === before) throw error;
  }
  state.hasMetPromise = true;
  return run(true);
}

/**
 * Validates a value with a Zod 4 schema, and returns a promise only if a refinement has returned one. `safeParseAsync`
 * always does, so that later calls would overtake a call whose schema has a synchronous refinement or transform.
 */
function runZod4(core: ZodInternals, state: ZodState, value: unknown, context: ZodRunContext): Validation {
  const finish = (payload: ZodPayload): Validation => {
    if (payload.issues.length === 0) return { value: payload.value };
    const issues = context.abortEarly ? payload.issues.slice(0, maxIssuesAfterAbort) : payload.issues;
    // Only the public API gives issues their messages. It gets the finished run, so that no refinement runs twice.
    const reporter = (state.reporter ??= new core.constr(core.def) as ZodSchema & StandardSchemaV1);
    reporter._zod.run = finishedRunOf;
    return reporter["~standard"].validate({ ...payload, issues });
  };
  const payload = core.run({ value, issues: [] }, context);
  return payload instanceof Promise ? payload.then(finish) : finish(payload);
}

/** The reporter keeps this function. As a closure inside {@link runZod4}, it would keep the last invalid request too. */
function finishedRunOf({ value }: ZodPayload): ZodPayload {
  return value as ZodPayload;
}
