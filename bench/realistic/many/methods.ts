/** An application with 300 methods: the fields of their messages, and their data. Every process derives the same from fixed seeds. */
import { variedAscii, variedText, withOrigins } from "../../support/varied-text.ts";

/** The values of the application's enum, in the order of their numbers. */
export const states = ["unknown", "draft", "active", "closed"] as const;

/** Each method has this many requests, whose field `page` selects one of as many replies. */
export const pageCount = 4;

const samples = {
  text: (n: number) => variedText(n, 6 + (n % 43)),
  id: (n: number) => variedAscii(n, 8 + (n % 17)),
  count: (n: number) => n % 1000,
  time: (n: number) => 1_700_000_000_000 + n * 7919,
  score: (n: number) => n / 7 + 0.01,
  flag: (n: number) => n % 3 !== 0,
  state: (n: number, enums: EnumForm) => (enums === "names" ? states[1 + (n % 3)] : 1 + (n % 3)),
  tags: (n: number) => Array.from({ length: n % 4 }, (_, i) => variedAscii(n + i, 4 + ((n + i) % 9))),
  price: (n: number) => ({ currency: n % 2 === 0 ? "EUR" : "USD", cents: n % 100_000 }),
};

/** The kind of a field. */
export type Kind = keyof typeof samples;
/** The fields of a message. */
export type Fields = readonly (readonly [name: string, kind: Kind])[];
/** Pipit takes the names of enum values, and protobufjs their numbers. */
type EnumForm = "names" | "numbers";

/** The method `Get7` takes a `Request7`, and returns a `Reply7` with a list of `Row7`. */
export interface Method {
  readonly id: number;
  readonly request: Fields;
  readonly row: Fields;
  readonly minRows: number;
}

/** Strings and small integers are the most common kinds. */
const kinds = [...Object.keys(samples), "text", "text", "id", "count"] as Kind[];
const nouns = `account address agent batch branch buyer carrier cart channel claim contract coupon customer device
  invoice item ledger market offer order owner parcel payment plan product refund region seller store ticket`.split(
  /\s+/,
);

/** Returns a generator of pseudorandom integers from 0 to below `limit`. */
export function seededRandom(seed: number): (limit: number) => number {
  let state = Math.imul(seed + 1, 0x9e3779b1);
  return (limit) => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * limit);
  };
}

/** The methods, from the most popular to the least. */
export const methods: readonly Method[] = Array.from({ length: 300 }, (_, id) => {
  const random = seededRandom(id);
  const fields = (count: number): Fields => {
    const byName = new Map<string, Kind>();
    while (byName.size < count) {
      const kind = kinds[random(kinds.length)] as Kind;
      byName.set(`${nouns[random(nouns.length)]}${kind.replace(/^./, (letter) => letter.toUpperCase())}`, kind);
    }
    return [...byName];
  };
  return { id, request: fields(2 + random(5)), row: fields(4 + random(9)), minRows: 1 + random(6) };
});

/** Makes the requests of a method and their replies, by page. */
export function exchangesOf(method: Method, enums: EnumForm): { request: object; reply: object }[] {
  const random = seededRandom(methods.length + method.id);
  const fill = (fields: Fields): object =>
    Object.fromEntries(fields.map(([name, kind]) => [name, samples[kind](random(1e6), enums)]));
  return Array.from({ length: pageCount }, (_, page) => {
    const rows = Array.from({ length: method.minRows + page }, () => fill(method.row));
    const reply = { rows, cursor: samples.id(random(1e6)) };
    return withOrigins(method.id + page, { request: { page, ...fill(method.request) }, reply });
  });
}

/** Makes an object with a property for each method. */
export function byMethod<T>(make: (method: Method) => T): Record<string, T> {
  return Object.fromEntries(methods.map((method) => [`get${method.id}`, make(method)]));
}
