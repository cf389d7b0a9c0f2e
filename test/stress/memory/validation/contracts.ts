/** Large requests of ordinary programs, in the schemas of each library. */
import { array, clientStream, type Codec, f64, i32, service, string, struct, unary } from "pipit";
import * as v from "valibot";
import * as z from "zod";
import * as z3 from "zod/v3";
import type { Untyped } from "../../../../packages/conformance/test/support/random-schemas.ts";

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const columnsOf = <T>(text: T, number: T): Record<string, T> =>
  Object.fromEntries(times(10, (i) => [`column${i}`, i % 2 === 0 ? text : number]));

/** What every library admits with a heap of 512 MB, also with asynchronous checks. */
export const workloads = {
  insert: () => ({ items: times(6500, (i) => columnsOf<unknown>(`text ${i}`, i)) }),
  embeddings: () => ({ items: times(100, (i) => ({ id: `${i}`, vector: times(1536, (j) => Math.sin(i + j)) })) }),
  series: () => ({ items: times(50_000, (i) => ({ time: 1_700_000_000_000 + i, value: i / 7 })) }),
};

const libraries: Readonly<Record<string, readonly [object: Untyped, array: Untyped, text: unknown, number: unknown]>> =
  {
    Pipit: [struct, array, string, f64],
    Zod4: [z.object, z.array, z.string().max(100), z.number()],
    Zod4Async: [z.object, z.array, z.string().refine(async () => true), z.number()],
    Zod3: [z3.object, z3.array, z3.string().max(100), z3.number()],
    Valibot: [v.object, v.array, v.string(), v.number()],
  };

/** For each library, a service with a method for each workload. A reply is the number of items. */
export const imports = Object.entries(libraries).map(([name, [object, list, text, number]]) => {
  const methodFor = (item: object) =>
    unary(object({ items: list(object(item)) }) as Codec<{ items: readonly unknown[] }>, i32);
  return service(`test.${name}`, {
    insert: methodFor(columnsOf(text, number)),
    embeddings: methodFor({ id: text, vector: list(number) }),
    series: methodFor({ time: number, value: number }),
  });
});

/** Returns a service whose every id has the given check. A reply is the most checks that have run at once. */
export function idsOf(check: () => Promise<boolean> | boolean) {
  const Ids = z.array(z.number().refine(check));
  return service("test.Ids", { send: unary(Ids, i32), upload: clientStream(Ids, i32) });
}
