/** Random message types. Their values are listed here, and owe nothing to JSON Schema. */
import type { Draws } from "./draws.ts";
import type { Case, Field, Leaf, Library, Member, Sources, Struct, Type, Wrapper } from "./model.ts";

const codec = (source: string, ...values: unknown[]): Leaf => ({ kind: "leaf", codec: `p.${source}`, values });
const zod = (source: string, ...values: unknown[]): Leaf => ({ kind: "leaf", zod: `z.${source}`, values });
const both = (type: string, rule: string, ...values: unknown[]): Leaf => ({ ...codec(type), ...zod(rule, ...values) });
const narrowed = (type: string, rule: string, ...values: unknown[]): Leaf => ({
  ...both(type, rule, ...values),
  needsZod: true,
});
const open = (numbers: Record<string, number>): Leaf => ({
  ...codec(`openEnumeration(${JSON.stringify(numbers)})`, ...Object.keys(numbers), 9),
  numbers,
});
const numeric = (...names: string[]): Leaf => ({
  ...narrowed("u8", `enum({ ${names.map((name, number) => `${name}: ${number}`).join(", ")} })`, ...names.keys()),
  names,
});

const long = "X!".repeat(10);
const safe = Number.MAX_SAFE_INTEGER;
const uuids = ["123e4567-e89b-42d3-a456-426614174000", "00000000-0000-0000-0000-000000000000"];
const utc = "2030-01-31T12:00:00.123Z";
const dates = [new Date(0), new Date(utc)];

export const text: Leaf = both("string", "string()", "", "abcd", long);

/** Groups of similar types. */
const families: readonly (readonly Leaf[])[] = [
  [
    both("bool", "boolean()", false, true),
    zod("literal(true)", true),
    zod("null()", null),
    zod("unknown()", 1, "a", []),
  ],
  [
    text,
    narrowed("string", "string().min(1)", "a", long),
    both("uuid", "uuid()", ...uuids),
    codec("int64String", "0", "-7"),
    codec("bytes", Uint8Array.of(), Uint8Array.of(255)),
    zod("string().max(10)", "", "0123456789"),
    zod("email()", "a@example.com", "Bea@example.com"),
    zod("literal('a')", "a"),
    zod("string().regex(/^[a-z]*$/)", "", "x".repeat(20)),
    zod("string().max(5).catch('?')", "", "Abcde"),
    zod("string().refine((text) => text.length < 9)", "", "Abcd"),
    zod("string().trim().min(1)", "a", long),
    zod("string().toLowerCase()", "", "x".repeat(20)),
  ],
  [
    both("f64", "number()", 0, -0.1, 1e300),
    both("int", "int()", 0, -safe, safe),
    both("uint", "int().min(0)", 0, safe),
    both("i32", "int32()", 0, -(2 ** 31), 2 ** 31 - 1),
    narrowed("u32", "int().min(1).max(100)", 1, 100),
    both("i64", "int64()", 0n, -5n, 2n ** 63n - 1n),
    both("u64", "uint64()", 0n, 2n ** 64n - 1n),
    codec("u8", 0, 255),
    codec("u16", 0, 65_535),
    codec("u32", 0, 2 ** 32 - 1),
    codec("f32", 0, 0.5, NaN),
    zod("number().gt(0).lt(10)", 0.5, 9.5),
    zod("int().multipleOf(2)", 0, -2, 12),
    zod("literal(10)", 10),
    zod("coerce.number()", 0, -0.5, 1e300),
    zod("int().catch(-1)", 0, safe),
    zod("bigint()", 0n, -5n, 2n ** 70n),
    zod("bigint().min(0n)", 0n, 2n ** 70n),
  ],
  [
    both("date", "date()", ...dates),
    narrowed("string", "iso.datetime()", utc, "1970-01-01T00:00:00Z"),
    zod("iso.datetime({ offset: true })", utc, "2030-01-31T12:00:00+01:00"),
    zod("coerce.date()", ...dates),
    text,
  ],
  [codec("i32", 0, 9), open({ a: 0 }), open({ a: 0, b: 1 }), open({ a: 0, b: 2 })],
  [numeric("a", "b"), numeric("b", "a"), numeric("a", "b", "c"), numeric("a", "c", "b")],
];

const list = { form: "list", lengths: [0, 1, 3] } as const;
const wrappers: readonly Omit<Wrapper, "kind" | "of">[] = [
  { ...list, codec: "p.array($)", zod: "z.array($)" },
  { ...list, codec: "p.array($)", zod: "z.array($).max(2)", lengths: [0, 1, 2], needsZod: true },
  { ...list, codec: "p.array(p.nullable($))", zod: "z.array($.nullable())", others: [null] },
  { ...list, zod: "z.array($.optional())", others: [undefined] },
  { ...list, zod: "z.array($).length(1)", lengths: [1] },
  { ...list, codec: "p.tuple([$])", zod: "z.tuple([$])", lengths: [1] },
  { form: "record", codec: "p.record($)", zod: "z.record(z.string(), $)" },
  { form: "map", codec: "p.map(p.u8, $)" },
  { form: "either", zod: "z.union([z.boolean(), $])", others: [false, true] },
];

export const fieldNames: readonly string[] = "id name note price count tags owner status userId createdAt value".split(
  " ",
);
export const choiceNames: readonly string[] = "open paid sent held closed card cash gift".split(" ");
export const presences: readonly Field["presence"][] = [
  "required",
  "required",
  "required",
  "optional",
  "optional",
  "default",
  "nullable",
  "nullish",
];

/** Draws the types of one library. `depth` is the number of levels that may follow. */
export class RandomTypes {
  readonly draws: Draws;
  readonly library: Library;

  constructor(draws: Draws, library: Library) {
    this.draws = draws;
    this.library = library;
  }

  type(depth: number): Type {
    const { draws, library } = this;
    const nested = depth > 0 ? (["struct", "wrapper", "wrapper", "union"] as const) : [];
    const kind = draws.pick(["leaf", "leaf", "leaf", "leaf", "enum", ...nested] as const);
    if (kind === "leaf") return this.leaf();
    if (kind === "struct") return this.struct(depth - 1);
    if (kind === "wrapper") return this.wrapper(this.type(depth - 1));
    if (kind === "enum") {
      const members = choiceNames.slice(0, 2 + draws.below(2)).map((name) => ({ id: draws.id(), name }));
      return { kind, members, fallbackId: draws.pick([undefined, members[0]?.id]) };
    }
    const first = this.case([]);
    const form = library === "zod" ? draws.pick(["tagged", "untagged"] as const) : "nested";
    return { kind, members: [first, this.case([first])], form, hasFallback: library === "codec" && draws.chance(50) };
  }

  /** Draws any leaf, or one that is similar to `like`. */
  leaf(like?: Leaf): Leaf {
    const isLike = (leaf: Leaf): boolean => like === undefined || (leaf.codec === like.codec && leaf.zod === like.zod);
    const similar = families.map((family) => this.#available(family)).filter((family) => family.some(isLike));
    return this.draws.pick(this.draws.pick(similar));
  }

  wrapper(of: Type): Wrapper {
    return { kind: "wrapper", ...this.draws.pick(this.#available(wrappers)), of };
  }

  struct(depth: number): Struct {
    const members: Field[] = [];
    for (let i = this.draws.below(3); i >= 0; i--) members.push(this.field(depth, members));
    return { kind: "struct", members, mode: this.draws.chance(8) ? "strictObject" : "object" };
  }

  field(depth: number, siblings: readonly Field[]): Field {
    const [presence, defaultIndex] = [this.draws.pick(presences), this.draws.below(6)];
    return { ...this.member(fieldNames, siblings), presence, defaultIndex, aliases: [], of: this.type(depth) };
  }

  case(siblings: readonly Case[]): Case {
    return { ...this.member(choiceNames, siblings), of: this.struct(0) };
  }

  /** Draws an identity, and one of `names` that no sibling has. */
  member(names: readonly string[], siblings: readonly (Member & Partial<Field>)[]): Member {
    const taken = new Set(siblings.flatMap(({ name, aliases = [] }) => [name, ...aliases]));
    return { id: this.draws.id(), name: this.draws.pick(names.filter((name) => !taken.has(name))) };
  }

  #available<T extends Sources>(choices: readonly T[]): T[] {
    return choices.filter((choice) => {
      if (this.library === "codec") return "codec" in choice && !choice.needsZod;
      return "zod" in choice && (this.library === "zod" || "codec" in choice);
    });
  }
}
