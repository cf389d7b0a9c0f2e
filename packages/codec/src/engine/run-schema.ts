import { isSyncZod } from "#compiler";
import { guardZod } from "./guard-zod.ts";
import type { StandardIssue, StandardResult, StandardSchemaV1 } from "./types.ts";

/** The result of a validation. If it is asynchronous, it is a native promise, whatever the validator returned. */
export type Validation = StandardResult<unknown> | Promise<StandardResult<unknown>>;

/** Thrown when a schema validates asynchronously and the caller cannot wait. */
export class AsyncSchemaError extends TypeError {}

/** Validates with each schema in turn, passing the output of one to the next. @throws what a validator throws */
export function runSchemas(schemas: readonly StandardSchemaV1[], value: unknown): Validation {
  let result: Validation = { value };
  for (const schema of schemas) {
    const proceed = (last: StandardResult<unknown>): Validation =>
      last.issues === undefined ? runSchema(schema, last.value) : last;
    result = result instanceof Promise ? result.then(proceed) : proceed(result);
  }
  return result;
}

/** Validates with one schema. @throws what the validator throws */
export function runSchema(schema: StandardSchemaV1, value: unknown): Validation {
  if (isZod4(schema)) return runZod4(schema, value);
  guardZod(schema);
  const result = schema["~standard"].validate(value);
  const isThenable = typeof (result as { readonly then?: unknown }).then === "function";
  return isThenable ? Promise.resolve(result) : result;
}

/** Returns a synchronous result. @throws AsyncSchemaError for a promise, whose rejection is then ignored */
export function requireSync(result: Validation): StandardResult<unknown> {
  if (!(result instanceof Promise)) return result;
  result.catch(() => undefined);
  throw new AsyncSchemaError("The schema returned a promise: async validation works only for requests on a server");
}

interface ZodPayload {
  readonly value: unknown;
  readonly issues: readonly unknown[];
}

interface Zod4 extends StandardSchemaV1 {
  readonly _zod: { run(payload: ZodPayload, context: { async: boolean }): ZodPayload | Promise<ZodPayload> };
  safeParseAsync(value: unknown): Promise<{ data?: unknown; error?: { issues: readonly StandardIssue[] } }>;
}

/** Whether each Zod 4 schema must run asynchronously. Zod uses its compiled validators only in a synchronous run. */
const mayWait = new WeakMap<Zod4, boolean>();

function isZod4(schema: StandardSchemaV1): schema is Zod4 {
  const { _zod, safeParseAsync } = schema as Partial<Zod4>;
  return typeof _zod?.run === "function" && typeof safeParseAsync === "function";
}

/**
 * Validates a value with a Zod 4 schema through Zod's internal API, which avoids unhandled rejections. Returns a
 * promise only if the schema is asynchronous.
 */
function runZod4(schema: Zod4, value: unknown): Validation {
  let async = mayWait.get(schema);
  if (async === undefined) mayWait.set(schema, (async = !isSyncZod(schema)));
  if (async) guardZod(schema);
  // `~standard.validate` first tries a synchronous run and abandons the promise of an async refinement: if that promise
  // rejects, the process exits. `safeParseAsync` has no such flaw, but would delay every call. The issues of `run` have
  // no messages yet, so an invalid value is validated again by the public API.
  const payload = schema._zod.run({ value, issues: [] }, { async });
  if (!(payload instanceof Promise)) {
    return payload.issues.length === 0 ? { value: payload.value } : schema["~standard"].validate(value);
  }
  return payload.then(async (settled) => {
    if (settled.issues.length === 0) return { value: settled.value };
    const { data, error } = await schema.safeParseAsync(value);
    return error === undefined ? { value: data } : { issues: error.issues };
  });
}
