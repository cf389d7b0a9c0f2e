import { between, seededRandom } from "@pipit/simulation";

/** The real value of a declared field that a `toJSON` masks. */
const realName = "Ada Lovelace";

/** Stands for a field that the message does not have. */
export const absent: unique symbol = Symbol("absent");

class Secretive {
  readonly passwordHash: string;
  constructor(passwordHash: string) {
    this.passwordHash = passwordHash;
  }
}

class Entity extends Secretive {
  readonly name = "Ada";
}

class Masked extends Secretive {
  readonly name = realName;
  toJSON(): object {
    return { name: "***" };
  }
}

class Getter extends Secretive {
  readonly #name = "Ada";
  get name(): string {
    return this.#name;
  }
}

class Renaming extends Entity {
  toJSON(): object {
    return { full_name: this.name, passwordHash: this.passwordHash };
  }
}

class Decimal {
  readonly digits = [15];
  toJSON(): string {
    return "1.5";
  }
}

/**
 * Returns the values that are sent, by name. Every type meets every value, so most pairs are invalid on purpose.
 *
 * @param passwordHash the value of a field that no schema declares
 */
export function valuesOf(seed: number, passwordHash: string) {
  const random = seededRandom(seed);
  const characters = ["a", "Z", " ", "0", '"', "\\", "é", "€", "😀", "\0", "\n"];
  const character = (): string | undefined => characters[between(random, 0, characters.length - 1)];
  // The first letter keeps a word from being a number.
  const word = (): string => `w${Array.from({ length: between(random, 0, 6) }, character).join("")}`;
  return {
    absent,
    undefined,
    null: null,
    empty: "",
    word: word(),
    digits: "12",
    paid: "paid",
    upperCase: "SENT",
    loneSurrogate: "a\ud800b",
    true: true,
    false: false,
    zero: 0,
    minusZero: -0,
    one: 1,
    int32: between(random, -(2 ** 31), 2 ** 31 - 1),
    fraction: between(random, 1, 1e6) + 0.25,
    over32: 2 ** 31,
    maxSafe: Number.MAX_SAFE_INTEGER,
    over53: 2 ** 53 + 2,
    nan: Number.NaN,
    infinity: Number.POSITIVE_INFINITY,
    smallBigint: 5n,
    bigint: 2n ** 62n + BigInt(random.u32()),
    over64: 2n ** 64n,
    date: new Date(between(random, 0, 4e12)),
    oldDate: new Date(-1001),
    farDate: new Date(8e15),
    invalidDate: new Date(Number.NaN),
    bytes: random.bytes(between(random, 1, 9)),
    emptyList: [],
    list: [word(), ""],
    listWithNull: ["a", null],
    listWithUndefined: ["a", undefined],
    emptyObject: {},
    record: { a: word(), "": "b" },
    recordWithUndefined: { a: "1", b: undefined },
    // Dubbo's generic calls name a Java class under this key.
    recordWithClass: { class: "7b", name: "Ada" },
    recordWithProto: JSON.parse('{"__proto__":"x","name":"Ada"}') as unknown,
    map: new Map([["name", "Ada"]]),
    set: new Set(["a"]),
    row: { name: "Ada", passwordHash },
    rowWithNull: { name: "Ada", note: null, passwordHash },
    rowWithUndefined: { name: "Ada", note: undefined, passwordHash },
    rowInSnakeCase: { name: "Ada", coupon_code: "SPRING" },
    entity: new Entity(passwordHash),
    masked: new Masked(passwordHash),
    maskedLiteral: { name: realName, passwordHash, toJSON: () => ({ name: "***" }) },
    getter: new Getter(passwordHash),
    renaming: new Renaming(passwordHash),
    decimal: new Decimal(),
    url: new URL("https://a.example/"),
  };
}

/** The name of a value. */
export type ValueName = keyof ReturnType<typeof valuesOf>;
