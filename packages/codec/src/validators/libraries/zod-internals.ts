/*
 * The types of everything that Pipit reads from Zod's internals: https://zod.dev/packages/core#internals. Pipit does
 * not depend on Zod, so they are declared here, and the compiler cannot compare them with Zod's own.
 *
 * They describe Zod 4 from 4.0, and Zod 3 from 3.25 where a name or comment says so. Every member is read from Zod's
 * internals, which any release of Zod may change. `npm test` runs with the Zod of the root `package.json`, and
 * `npm run test:peers -- validators/extended` with the oldest supported releases.
 *
 * This file has types only. Import it with `import type`, so that it adds nothing to a bundle.
 */

/** A schema of Zod 4. A check, such as the one that `.min(1)` adds, has the same form, with fewer internals. */
export interface ZodSchema {
  readonly _zod: ZodInternals;
}

/** A value that may be a schema of Zod 4, of Zod 3, or of neither. Test `_zod` first: Zod 4 may also have `_def`. */
export interface MaybeZodSchema {
  readonly _zod?: ZodInternals;
  readonly _def?: Zod3Definition;
}

/** The `_zod` property of a Zod 4 schema: its definition, and what Zod derives from it. */
export interface ZodInternals {
  readonly def: ZodDefinition;
  /** The schema's class. */
  readonly constr: new (
    def: ZodDefinition,
  ) => ZodSchema;
  /** The release of Zod that made the schema. */
  readonly version?: { readonly major: number; readonly minor: number };
  /** The names of the schema's class and its base classes, such as `$ZodExactOptional`. */
  readonly traits?: ReadonlySet<string>;
  /** The schema of which this is a copy, as `.describe()` makes. */
  readonly parent?: ZodSchema;
  /** The result of a lazy schema's function. */
  readonly innerType?: ZodSchema;
  /** Set if the schema's input may be left out of an object or tuple. */
  readonly optin?: string;
  /** All values that the schema accepts, if it can list them, as an enum can. */
  readonly values?: ReadonlySet<unknown>;
  /** The values that an object allows for each of its possible discriminators. */
  readonly propValues?: Readonly<Record<string, ReadonlySet<unknown>>>;
  /** `Class` is the argument of `z.instanceof()`, and `fallbackRun` the {@link run} that `z.compile()` has replaced. */
  readonly bag?: { readonly Class?: unknown; readonly fallbackRun?: unknown };
  /** Like {@link run}, without the checks. The same function if there are none. */
  parse: ZodInternals["run"];
  /** Runs a check. Absent from a schema that is not also a check. */
  readonly check?: (payload: ZodPayload) => unknown;
  /** Parses a value and runs its checks. Returns a promise only if a refinement or transform has returned one. */
  run: (payload: ZodPayload, context: ZodRunContext) => ZodPayload | Promise<ZodPayload>;
}

/** The definition of a Zod 4 schema or check. Which members are present depends on `type` or `check`. */
export interface ZodDefinition {
  /** The kind of a schema, such as `string` or `optional`. Absent from a check that is not also a schema. */
  readonly type: string;
  /** Whether the schema converts its input first, as `z.coerce.date()` does. */
  readonly coerce?: boolean;
  /** The checks of a schema, including its refinements. */
  readonly checks?: readonly ZodSchema[];
  /** The kind of a check, such as `greater_than`. A format such as `z.email()` is both a schema and a check. */
  readonly check?: string;
  /** The format of a string, number or bigint, such as `email` or `int64`. */
  readonly format?: string;
  /** The values of a literal. */
  readonly values?: readonly unknown[];
  /** The content of a wrapper, such as `optional` or `default`. */
  readonly innerType?: ZodSchema;
  /** The first side of a pipe. It is a `transform` for `z.preprocess()`. */
  readonly in?: ZodSchema;
  /** The members of a union. */
  readonly options?: readonly ZodSchema[];
  /** The key that selects the member of a discriminated union. */
  readonly discriminator?: string;
  /** The element of an array. */
  readonly element?: ZodSchema;
  /** The fixed elements of a tuple. */
  readonly items?: readonly ZodSchema[];
  /** The further elements of a tuple. */
  readonly rest?: ZodSchema | null;
  /** The fields of an object. In a recursive object, they may be getters that create a new schema each time. */
  readonly shape?: Readonly<Record<string, ZodSchema>>;
  /** The schema of an object's undeclared keys. */
  readonly catchall?: ZodSchema;
  /** The values of a record, map or set. */
  readonly valueType?: ZodSchema;
  /** `loose` for a record that keeps the keys that its key schema rejects. */
  readonly mode?: string;
  /** Further options, such as the `value` of a bound. Reading `defaultValue` may call a function of the user. */
  readonly [option: string]: unknown;
}

/** The `_def` property of a Zod 3 schema. Which members are present depends on `typeName`. */
export interface Zod3Definition {
  /** The kind of the schema, such as `ZodString`. */
  readonly typeName?: string;
  /** Returns the fields of an object. */
  readonly shape?: () => unknown;
  /** The function of `z.lazy()`. */
  readonly getter?: () => unknown;
  /** The schema to which a refinement or transform applies. */
  readonly schema?: MaybeZodSchema;
  /** Holds the user's function, as `refinement` or `transform`. */
  readonly effect?: unknown;
  /** Further options. `innerType`, `in` and `options` have the same meaning as in Zod 4. */
  readonly [option: string]: unknown;
}

/** The options of one call of {@link ZodInternals.run}. */
export interface ZodRunContext {
  /** Whether refinements and transforms may return promises. */
  readonly async: boolean;
  /** Whether to stop at the first issue. Releases before 4.6 ignore it. */
  readonly abortEarly: boolean;
  /** `backward` runs a schema from its output to its input, as `z.encode` does. Zod 4.0 ignores it. */
  readonly direction?: "backward";
  /** Whether to run no refinements. */
  readonly skipChecks?: boolean;
  /** Added by Pipit: makes transforms leave their values as they are. Codecs still run. */
  readonly skipsTransforms?: { hasSkipped: boolean };
  /** Added by Pipit: whether the caller accepts a promise. Absent in the application's own parses. */
  readonly canWait?: boolean | undefined;
  /** Added by Pipit, while a union looks for a member that matches without a transform of `zod/mini`. */
  readonly unionTrial?: { hasSkipped: boolean };
}

/** The input and the result of {@link ZodInternals.run}. */
export interface ZodPayload {
  value: unknown;
  issues: ZodIssue[];
}

/** An issue as {@link ZodInternals.run} reports it, before Zod's public API gives it a message. */
export interface ZodIssue {
  readonly code?: string;
  readonly message?: string;
  /** The kind of the value or container, such as `record` for a rejected key. */
  readonly origin?: string;
  /** The keys that a strict object does not know. */
  readonly keys?: readonly string[];
  /** The keys that lead to the rejected value. */
  readonly path?: readonly PropertyKey[];
  /** Whether validation goes on after this issue, as after a failed check. With `false`, no further check runs. */
  readonly continue?: boolean;
  /** The rejected value. */
  readonly input?: unknown;
  /** The issues of each member of a union. */
  readonly errors?: readonly (readonly ZodIssue[])[];
  /** The issues of a collection's key or element. */
  readonly issues?: readonly ZodIssue[];
}
