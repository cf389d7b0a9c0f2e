import { parsed, variedAscii, variedText, withOrigin } from "../support/varied-text.ts";

/**
 * - `uniform`: ASCII strings from `JSON.parse`, in rows of one shape.
 * - `mixed strings`: the same text from five origins, in a process that has earlier seen text beyond ASCII.
 * - `String subclass`: uniform data, in a process where a class extends `String`, as one in `redis` 5 does.
 * - `non-ASCII`: mixed strings, of which one in eight is not ASCII, except in headers. Only this condition makes messages longer.
 * - `six shapes`: uniform strings, in rows whose properties have six different orders.
 */
export const conditions = ["uniform", "mixed strings", "String subclass", "non-ASCII", "six shapes"] as const;

/** One column of the table. */
export type Condition = (typeof conditions)[number];

/** What the formats encode. */
export interface Data {
  readonly page: { readonly rows: readonly object[] };
  readonly uuids: readonly string[];
  readonly headers: readonly (readonly [name: string, value: string])[];
}

const headerLengths = {
  authorization: 180,
  traceparent: 55,
  "x-request-id": 36,
  "x-tenant": 8,
  "x-client-version": 14,
  "accept-language": 5,
  "x-forwarded-host": 22,
};

/** Returns 50 rows, 50 UUIDs and seven headers. */
export function makeData(condition: Condition): Data {
  const isMixed = condition === "mixed strings" || condition === "non-ASCII";
  const stored = (index: number, text: string): string => (isMixed ? withOrigin(index, text) : parsed(text));
  const ascii = (index: number, length: number): string => stored(index, variedAscii(index, length));
  const text = condition === "non-ASCII" ? variedText : ascii;
  const rows = Array.from({ length: 50 }, (_, i) => {
    const fields = Object.entries({
      id: i + 1,
      code: text(i, 6),
      name: text(i + 1, 14),
      email: text(i + 2, 22),
      title: text(i + 3, 30 + (i % 30)),
      price: i + 0.5,
    });
    const first = condition === "six shapes" ? i % 6 : 0;
    return Object.fromEntries([...fields.slice(first), ...fields.slice(0, first)]);
  });
  return {
    page: { rows },
    uuids: rows.map((_, i) => stored(i, `3f2b8c1e-9d4a-4e7b-a1c5-${(2 ** 44 + i * 987_654_321_987).toString(16)}`)),
    headers: Object.entries(headerLengths).map(([name, length], i) => [stored(i + 1, name), ascii(i, length)]),
  };
}
