import { parsed } from "../support/varied-text.ts";
import type { Shape, StructShape } from "./shape.ts";

/** A message of the table `native`. */
export interface DataSet {
  readonly name: string;
  readonly title: string;
  readonly shape: Shape;
  readonly make: () => unknown;
  /** How often it is encoded or decoded in one slice. */
  readonly slice: number;
  /** The rivals that have no type for it. */
  readonly without?: readonly string[];
}

const bool: Shape = { kind: "bool" };
const u32: Shape = { kind: "u32" };
const i32: Shape = { kind: "i32" };
const int: Shape = { kind: "int" };
const f64: Shape = { kind: "f64" };
const text: Shape = { kind: "string" };
const list = (of: Shape): Shape => ({ kind: "list", of });

const tiny: Shape = { kind: "struct", name: "Tiny", fields: { id: u32, name: text, ok: bool } };
const address: StructShape = {
  kind: "struct",
  name: "Address",
  fields: { street: text, city: text, postCode: text, country: text, latitude: f64, longitude: f64 },
};
const item: StructShape = {
  kind: "struct",
  name: "Item",
  fields: { sku: text, title: text, quantity: u32, price: f64 },
};
const status: Shape = { kind: "enum", name: "Status", values: ["new", "paid", "packed", "sent", "done"] };
const user: StructShape = {
  kind: "struct",
  name: "User",
  fields: {
    id: u32,
    key: text,
    firstName: text,
    lastName: text,
    email: text,
    phone: text,
    active: bool,
    verified: bool,
    admin: bool,
    age: u32,
    level: i32,
    balance: f64,
    rating: f64,
    createdAt: int,
    updatedAt: int,
    status,
    tags: list(text),
    address,
    items: list(item),
    note: text,
  },
};

/** All data sets, in the order of the tables. Their values are the same on every machine. */
export const dataSets: readonly DataSet[] = [
  {
    name: "tiny",
    title: "a tiny request",
    shape: tiny,
    make: () => ({ id: 4711, name: "Ada L.", ok: true }),
    slice: 100_000,
  },
  { name: "user", title: "a user", shape: user, make: () => makeUser(generator(2), 1, mixed), slice: 4000 },
  { name: "users", title: "1,000 users", shape: list(user), make: () => makeUsers(1000), slice: 5 },
  {
    name: "integers",
    title: "10,000 integers",
    shape: list(u32),
    make: () => seeded(10_000, (random) => below(random, 2 ** (1 + below(random, 30)))),
    slice: 150,
  },
  {
    name: "doubles",
    title: "10,000 doubles",
    shape: list(f64),
    make: () => seeded(10_000, (random) => random() * 1000),
    slice: 150,
  },
  {
    name: "words",
    title: "10,000 words",
    shape: list(text),
    make: () => seeded(10_000, (random) => word(random, 4, 23)),
    slice: 25,
  },
  { name: "ascii-text", title: "100,000 ASCII characters", shape: text, make: () => prose([]), slice: 300 },
  {
    name: "mixed-text",
    title: "100,000 characters of four scripts",
    shape: text,
    make: () => prose(["größer", "déjà", "привет", "λόγος", "日本語"]),
    slice: 50,
  },
  {
    name: "record",
    title: "an object with 3,000 keys",
    shape: { kind: "record", of: u32 },
    make: () => Object.fromEntries(makeCounts()),
    slice: 25,
    without: ["bebop"],
  },
  {
    name: "map",
    title: "a `Map` with 3,000 keys",
    shape: { kind: "map", of: u32 },
    make: () => new Map(makeCounts()),
    slice: 50,
    without: ["avsc", "protobufjs", "JSON"],
  },
];

type Uniform = () => number;

const ascii = "the quick brown fox jumps over a lazy dog while seven wizards box near the quiet jolly vale ";
const chinese = "天地玄黄宇宙洪荒日月盈昃辰宿列张寒来暑往秋收冬藏闰余成岁律吕调阳云腾致雨露结为霜";
const mixed = `${ascii.slice(0, 40)}${chinese.slice(0, 8)} 🙂🚀 `;

/** Random numbers in [0, 1), by a linear congruential generator. Good enough for test data. */
function generator(seed: number): Uniform {
  let state = seed * 2_654_435_761;
  return () => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return state / 2 ** 32;
  };
}

function many<T>(count: number, make: () => T): T[] {
  return Array.from({ length: count }, make);
}

function below(random: Uniform, end: number): number {
  return Math.floor(random() * end);
}

function words(random: Uniform, source: string, shortest: number, longest: number): string {
  const characters = Array.from(source);
  const start = below(random, characters.length);
  const length = shortest + below(random, longest - shortest + 1);
  return Array.from({ length }, (_, i) => characters[(start + i) % characters.length]).join("");
}

function seeded<T>(count: number, make: (random: Uniform) => T): T[] {
  const random = generator(7);
  return many(count, () => make(random));
}

function word(random: Uniform, shortest: number, longest: number): string {
  return many(shortest + below(random, longest - shortest + 1), () => String.fromCharCode(97 + below(random, 26))).join(
    "",
  );
}

/** Returns 100,000 characters. If there are `foreignWords`, they are a fifth of the words. */
function prose(foreignWords: readonly string[]): string {
  const all = seeded(25_000, (random) => foreignWords[below(random, 5 * foreignWords.length)] ?? word(random, 2, 9));
  return parsed(all.join(" ").slice(0, 100_000));
}

function makeCounts(): [string, number][] {
  return seeded(3000, (random) => [word(random, 8, 14), below(random, 10_000)]);
}

function digits(random: Uniform, count: number): string {
  return many(count, () => below(random, 10)).join("");
}

function makeUser(random: Uniform, id: number, source: string): unknown {
  const hex = (count: number): string => many(count, () => below(random, 16).toString(16)).join("");
  return {
    id,
    key: [8, 4, 4, 4, 12].map(hex).join("-"),
    firstName: words(random, source, 4, 9),
    lastName: words(random, source, 5, 12),
    email: `${hex(8)}@example.com`,
    phone: `+49 ${digits(random, 9)}`,
    active: random() < 0.9,
    verified: random() < 0.5,
    admin: random() < 0.1,
    age: 18 + below(random, 60),
    level: below(random, 200) - 100,
    balance: Math.round(random() * 1e6) / 100,
    rating: random() * 5,
    createdAt: 1_700_000_000_000 + below(random, 1e10),
    updatedAt: 1_710_000_000_000 + below(random, 1e10),
    status: ["new", "paid", "packed", "sent", "done"][below(random, 5)],
    tags: many(2, () => words(random, ascii, 3, 8)),
    address: {
      street: words(random, source, 10, 20),
      city: words(random, source, 5, 12),
      postCode: digits(random, 5),
      country: "DE",
      latitude: random() * 180 - 90,
      longitude: random() * 360 - 180,
    },
    items: many(2, () => ({
      sku: hex(8),
      title: words(random, source, 8, 18),
      quantity: 1 + below(random, 20),
      price: Math.round(random() * 10_000) / 100,
    })),
    note: words(random, source, 10, 30),
  };
}

function makeUsers(count: number): unknown {
  const random = generator(5);
  return Array.from({ length: count }, (_, i) => makeUser(random, i + 1, i % 10 === 0 ? mixed : ascii));
}
