// Ordinary Zod schemas, each with a request of almost 4 MiB that costs Zod as much as possible. The request is invalid, or
// has too many wide rows. Long lists with asynchronous steps have no row, because they can end a server (docs/limits.md#validation).
import type * as Zod from "zod";
import type * as ZodMini from "zod/mini";

/** A schema, and a function that makes its request. `scale` is 1 for the largest size. */
export type Row = readonly [schema: () => object, request: (scale: number) => unknown];

const times = <T>(count: number, make: (index: number) => T): T[] => Array.from({ length: count }, (_, i) => make(i));
const zeros = (scale: number): number[] => new Array<number>(4_000_000 * scale).fill(0);
const entries = (count: number, value: unknown) => times(count, (i) => [`_${i.toString(36)}`, value] as const);
const keys = (scale: number): object => Object.fromEntries(entries(580_000 * scale, 0));
const map = (scale: number): unknown => new Map(entries(580_000 * scale, 0));
const set = (scale: number): unknown => new Set(times(780_000 * scale, (i) => -i));
const rows = (scale: number): unknown[] => times(340_000 * scale, () => ({ kind: "c", id: 0 }));
const nest = (depth: number, inner: unknown, wrap: (inner: unknown) => unknown): unknown =>
  depth === 0 ? inner : wrap(nest(depth - 1, inner, wrap));
const tree = (size: number): object => (size < 2 ? { n: 0 } : { n: 0, l: tree(size >> 1), r: tree(size >> 1) });
const cube = (scale: number): unknown => times(100 * scale, () => times(190, () => times(190, () => 0)));

/** The rows for one release of Zod. */
export function largeRequests(z: typeof Zod, mini: typeof ZodMini): Record<string, Row> {
  const Positive = z.number().min(1);
  const Name = z.string().regex(/^[a-z]+$/);
  const kinds = ["a", "b", "c"].map((kind) => z.object({ kind: z.literal(kind), id: Positive }));
  const Wide = z.object(Object.fromEntries(entries(50, z.string())));
  const Defaults = z.object(Object.fromEntries(entries(50, z.number().default(0))));
  const Lists: Zod.ZodType = z.lazy(() => z.array(z.union([Positive, Lists])));
  const Folder: Zod.ZodType = z.object({
    ids: z.array(Positive),
    get sub() {
      return z.array(Folder).optional();
    },
  });
  const Tree: Zod.ZodType = z.lazy(() => z.object({ n: Positive, l: Tree.optional(), r: Tree.optional() }));
  const folders = (depth: number, count: number, outerCount: number): unknown =>
    nest(depth, { ids: times(count, () => 0) }, (sub) => ({ ids: times(outerCount, () => 0), sub: [sub] }));
  const lastIsInvalid = (list: number[]): number[] => list.fill(1, 0, -1);
  return {
    array: [() => z.array(Positive), zeros],
    "array with a refinement": [() => z.array(z.number().refine((n) => n > 0)), zeros],
    "array with an issue for each duplicate": [
      () =>
        z.array(z.number()).superRefine((ids, context) => {
          for (const [i, id] of ids.entries())
            if (id === ids[i - 1]) context.addIssue({ code: "custom", message: "Duplicate", path: [i] });
        }),
      zeros,
    ],
    "array behind a pipe": [() => z.preprocess((list) => list, z.array(Positive)).transform(String), zeros],
    "array in a union": [() => z.union([z.array(Positive), z.array(z.string()), z.null()]), zeros],
    "array with a fallback": [() => z.tuple([z.array(Positive).catch([]), z.null()]), (scale) => [zeros(scale), 0]],
    "array of fallbacks": [() => z.array(Positive.catch(1)).refine(() => false), zeros],
    "array of pipes": [() => z.array(z.number().transform(String).pipe(z.email())), zeros],
    "array of unions": [() => z.array(z.union([z.string(), z.boolean(), Positive])), zeros],
    "array of unions of rows": [() => z.array(z.union(kinds)), rows],
    "array of discriminated unions": [() => z.array(z.discriminatedUnion("kind", kinds as never)), rows],
    "array of strict rows": [() => z.array(z.strictObject({})), rows],
    "array of unions whose last item is invalid": [
      () => z.array(z.union([z.string(), z.boolean(), z.null(), Positive])),
      (scale) => lastIsInvalid(zeros(scale)),
    ],
    "array whose last item is invalid": [() => z.array(Positive), (scale) => lastIsInvalid(zeros(scale))],
    "nested arrays": [() => z.array(z.array(z.array(Positive))), cube],
    "tuple with a rest": [() => z.tuple([z.number()], Positive), zeros],
    set: [() => z.set(Positive), set],
    map: [() => z.map(Name, Positive), map],
    record: [() => z.record(z.string(), Positive), keys],
    "record of wide rows": [
      () => z.record(z.string(), Wide),
      (scale) => Object.fromEntries(entries(400_000 * scale, {})),
    ],
    "record of unions": [() => z.record(z.string(), z.union([z.string(), ...kinds])), keys],
    "record with invalid keys": [() => z.record(Name, z.number()), keys],
    "strict object": [() => z.strictObject({ id: z.number().optional() }), keys],
    catchall: [() => z.object({}).catchall(Positive), keys],
    "recursive lists": [() => Lists, cube],
    "recursive objects": [() => Tree, (scale) => tree(200_000 * scale)],
    "recursive objects whose last is invalid": [
      () => Folder,
      (scale) => ({ ids: [], sub: [...times(300_000 * scale, () => ({ ids: [] })), {}] }),
    ],
    "any JSON": [() => z.json().refine(() => false), (scale) => times(700_000 * scale, () => [[]])],
    "deep folders": [() => Folder, (scale) => folders(240, 3_000_000 * scale, 400)],
    "deep folders in a small request": [() => Folder, (scale) => folders(200, 3500 * scale, 0)],
    "record after an intersection": [
      () => z.object({ meta: z.object({}).and(z.object({})), tags: z.record(Name, z.number()) }),
      (scale) => ({ meta: {}, tags: keys(scale) }),
    ],
    "array in an intersection": [
      () => z.object({ ids: z.array(Positive) }).and(z.object({ ids: z.array(z.number()) })),
      (scale) => ({ ids: zeros(scale) }),
    ],
    "array of intersections": [() => z.array(z.object({ id: Positive }).and(z.object({ kind: Name }))), rows],
    "intersection of strict objects": [() => z.strictObject({}).and(z.strictObject({})).and(z.strictObject({})), keys],
    "intersection of loose objects": [
      () =>
        z
          .looseObject({})
          .and(z.looseObject({}))
          .refine(() => false),
      keys,
    ],
    "intersection of records": [() => z.record(Name, z.number()).and(z.record(z.uuid(), z.number())), keys],
    "rows of defaults in a recursive union": [
      () => {
        const Rows: Zod.ZodType = z.lazy(() => z.union([z.array(Rows), Defaults]));
        return Rows;
      },
      (scale) => times(1_500_000 * scale, () => ({})),
    ],
    "records with a numeric key": [
      () => z.array(z.record(z.string(), z.number())),
      (scale) => times(100_000 * scale, () => ({ 1000: 1 })),
    ],
    "rows of defaults that arrive as null": [
      () => z.array(z.preprocess((row) => row ?? {}, Defaults)),
      (scale) => times(4_000_000 * scale, () => null),
    ],
    "zod/mini array": [() => mini.array(mini.number().check(mini.minimum(1))), zeros],
    "zod/mini record": [() => mini.record(mini.string(), mini.object({ id: mini.number() })), keys],
  };
}
