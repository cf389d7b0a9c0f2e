// Ordinary schemas that every library can express, each with the request that costs its validator the most.
import type { Untyped } from "../../../../packages/conformance/test/support/random-schemas.ts";
import { emptyRows, fields, keys, nest, repeated, type Row, rows, times, tree, zeros } from "./rows.ts";

/** The functions of one library. With `isAsync`, a container may have members that wait. */
interface Kit {
  /** A number of at least 1. */
  readonly positive: Untyped;
  readonly string: Untyped;
  /** A number with an asynchronous check. Absent if the library has none. */
  readonly known?: (isKnown: (id: number) => Promise<boolean>) => Untyped;
  /** A list of strings whose default is a new empty list. */
  readonly withDefault: Untyped;
  literal(value: string): Untyped;
  optional(schema: Untyped): Untyped;
  array(item: Untyped, isAsync?: boolean): Untyped;
  object(shape: Record<string, Untyped>, isAsync?: boolean): Untyped;
  record(value: Untyped, isAsync?: boolean): Untyped;
  strict(): Untyped;
  union(members: Untyped[], isAsync?: boolean): Untyped;
  /** `{ ids: Positive[], sub?: Folder }` */
  folder(): Untyped;
  /** `{ n: Positive, l?: Tree, r?: Tree }` */
  tree(): Untyped;
}

/** Returns the kit of Zod 3 or Zod 4. */
export function zodKit(z: Untyped): Kit {
  const positive = z.number().min(1);
  const Folder: Untyped = z.lazy(() => z.object({ ids: z.array(positive), sub: Folder.optional() }));
  const Tree: Untyped = z.lazy(() => z.object({ n: positive, l: Tree.optional(), r: Tree.optional() }));
  return {
    positive,
    string: z.string(),
    known: (isKnown) => z.number().refine(isKnown),
    withDefault: z.array(z.string()).default(() => []),
    literal: (value) => z.literal(value),
    optional: (schema) => schema.optional(),
    array: (item) => z.array(item),
    object: (shape) => z.object(shape),
    record: (value) => z.record(z.string(), value),
    strict: () => z.object({}).strict(),
    union: (members) => z.union(members),
    folder: () => Folder,
    tree: () => Tree,
  };
}

export function valibotKit(v: Untyped): Kit {
  const positive = v.pipe(v.number(), v.minValue(1));
  const Folder: Untyped = v.object({ ids: v.array(positive), sub: v.optional(v.lazy(() => Folder)) });
  const branch = v.optional(v.lazy(() => Tree));
  const Tree: Untyped = v.object({ n: positive, l: branch, r: branch });
  return {
    positive,
    string: v.string(),
    known: (isKnown) => v.pipeAsync(v.number(), v.checkAsync(isKnown)),
    withDefault: v.optional(v.array(v.string()), () => []),
    literal: (value) => v.literal(value),
    optional: (schema) => v.optional(schema),
    array: (item, isAsync) => (isAsync ? v.arrayAsync : v.array)(item),
    object: (shape, isAsync) => (isAsync ? v.objectAsync : v.object)(shape),
    record: (value, isAsync) => (isAsync ? v.recordAsync : v.record)(v.string(), value),
    strict: () => v.strictObject({}),
    union: (members, isAsync) => (isAsync ? v.unionAsync : v.union)(members),
    folder: () => Folder,
    tree: () => Tree,
  };
}

export function arkTypeKit({ type, scope }: Untyped): Kit {
  return {
    positive: type("number >= 1"),
    string: type("string"),
    withDefault: ["string[]", "=", () => []],
    literal: (value) => type.unit(value),
    optional: (schema) => schema.optional(),
    array: (item) => item.array(),
    object: (shape) => type(shape),
    record: (value) => type({ "[string]": value }),
    strict: () => type({ "+": "reject" }),
    union: (members) => members.reduce((all, one) => all.or(one)),
    folder: () => scope({ folder: { ids: "(number >= 1)[]", "sub?": "folder" } }).export().folder,
    tree: () => scope({ tree: { n: "number >= 1", "l?": "tree", "r?": "tree" } }).export().tree,
  };
}

/** The rows for one library. */
export function sharedRows(kit: Kit): Record<string, Row> {
  const { positive, string, known, array, object, record, union } = kit;
  const kinds = (): Untyped[] => times(8, (i) => object({ [`id${i}`]: positive, ...fields(5, string) }));
  const bytes = (count: number): Uint8Array => new Uint8Array(count);
  const complete = repeated(fields(20, 0));
  const synchronous: Record<string, Row> = {
    "invalid numbers": [() => array(positive), zeros],
    "invalid rows": [() => array(object({ kind: positive, id: positive })), rows],
    "invalid record": [() => record(positive), keys],
    "rows that lack 50 fields": [() => array(object(fields(50, string))), emptyRows],
    "lists that lack 50 fields": [() => array(object(fields(50, string))), repeated([])],
    "rows that get 12 defaults": [() => array(object(fields(12, kit.withDefault))), emptyRows],
    "rows that get 100 defaults": [() => array(object(fields(100, kit.withDefault))), emptyRows],
    "unions of rows": [() => array(union(kinds())), emptyRows],
    "unions of literals": [() => array(union(times(20, (i) => kit.literal(`kind${i}`)))), zeros],
    "records with numeric keys": [() => array(record(positive)), repeated({ 1000: 1, 2500: 1 })],
    "unknown keys": [() => kit.strict(), keys],
    "bytes in place of a strict object": [() => kit.strict(), bytes],
    "bytes in place of a record": [() => record(positive), bytes],
    "invalid tree": [() => kit.tree(), tree],
    "invalid numbers 240 levels down": [
      () => kit.folder(),
      (count) => nest(240, { ids: zeros(count) }, (sub) => ({ ids: [], sub })),
    ],
  };
  if (known === undefined) return synchronous;
  // Not declared `async`, so that nothing in the schema shows that it waits.
  const isKnown = (id: number): Promise<boolean> => new Promise((resolve) => setImmediate(resolve, id > 0));
  const Known = known(isKnown);
  const rowsWith = (shape: Record<string, Untyped>): Untyped => array(object({ id: Known, ...shape }, true), true);
  const ids = repeated({ id: 0 });
  return {
    ...synchronous,
    "asynchronous valid numbers": [() => array(Known, true), (count) => zeros(count).fill(1)],
    "asynchronous invalid numbers": [() => array(Known, true), zeros],
    "asynchronous invalid rows": [() => rowsWith({ kind: Known }), repeated({ id: 0, kind: 0 })],
    "asynchronous rows of 20 checks": [() => array(object(fields(20, Known), true), true), complete],
    "asynchronous invalid record": [() => record(Known, true), keys],
    "asynchronous rows that lack 50 fields": [() => rowsWith(fields(50, string)), ids],
    "asynchronous rows that omit 50 optional fields": [() => rowsWith(fields(50, kit.optional(string))), ids],
    "asynchronous rows that get 12 defaults": [() => rowsWith(fields(12, kit.withDefault)), ids],
    "asynchronous unions": [
      () => array(union([...times(8, (i) => kit.literal(`kind${i}`)), Known], true), true),
      zeros,
    ],
  };
}
