/** The batches and documents that docs/limits.md calls ordinary. Each request has a size in proportion to `count`. */
import * as v from "valibot";
import * as z from "zod";

export type Shape = readonly [schema: object, request: (count: number) => unknown];

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const fields = <T>(length: number, make: (i: number) => T): Record<string, T> =>
  Object.fromEntries(times(length, (i) => [`f${i}`, make(i)]));
const listOf =
  (make: (i: number) => unknown) =>
  (count: number): unknown[] =>
    times(count, make);

const contacts = listOf(() => fields(5, (i) => `value ${i}`));
const events = listOf(() => ({
  at: "2027-01-09T02:00:00.000Z",
  properties: { ...fields(20, (i) => (i % 2 === 0 ? i : `v${i}`)), page: fields(5, String), screen: fields(3, Number) },
}));
const paragraphs = listOf(() => ({
  type: "paragraph",
  content: [
    { type: "text", text: "Some ordinary words of a sentence in a document. ".repeat(3) },
    { type: "text", text: " And more." },
  ],
}));
const polygons = listOf(() => ({ coordinates: [times(100, (i) => [10 + (i % 99) / 1e4, 59 + (i % 99) / 1e4])] }));

const blocks = ["heading", "blockquote", "bulletList", "listItem", "codeBlock", "table", "tableRow", "paragraph"];
const Node: z.ZodType = z.union([
  z.object({ type: z.literal("text"), text: z.string().refine((text) => text !== "") }),
  ...blocks.map((type) => z.object({ type: z.literal(type), content: z.array(z.lazy(() => Node)).optional() })),
]);
const Ring = z.array(z.array(z.number()).min(2)).refine((ring) => ring[0]?.[0] === ring.at(-1)?.[0]);
const Json: v.GenericSchema = v.lazy(() => JsonValue);
const JsonValue = v.union([v.string(), v.number(), v.boolean(), v.null(), v.array(Json), v.record(v.string(), Json)]);

const toDate = (text: string): Date => new Date(text);
const orNull = (text: string | null | undefined): string | null => text || null;
const ValibotColumn = v.pipe(
  v.nullish(v.string(), null),
  v.transform((text) => orNull(text)),
);

export const shapes: Readonly<Record<string, Shape>> = {
  Rows: [z.array(z.object(fields(10, () => z.string().min(1)))), listOf((row) => fields(10, (i) => `${row}.${i}`))],
  Contacts: [z.array(z.object(fields(40, () => z.string().nullish().transform(orNull)))), contacts],
  Events: [z.array(z.object({ at: z.string().transform(toDate), properties: z.record(z.string(), z.json()) })), events],
  RichText: [z.array(Node), paragraphs],
  Polygons: [z.array(z.object({ coordinates: z.array(Ring) })), polygons],
  Drawing: [z.unknown(), polygons],
  Embeddings: [z.array(z.array(z.number())), listOf(() => times(1536, (i) => 0.012_345_67 * (i % 50)))],
  ValibotContacts: [v.array(v.object(fields(40, () => ValibotColumn))), contacts],
  ValibotEvents: [v.array(v.object({ at: v.pipe(v.string(), v.transform(toDate)), properties: Json })), events],
};
