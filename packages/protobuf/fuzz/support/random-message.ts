import type { ScalarType, TypedArrayName } from "@pipit/formats/internal";
import { below, pick, type Random } from "../../../codec/fuzz/support/random.ts";
import type { CasePlan, EnumPlan, MemberPlan, MessagePlan, ScalarPlan, ValuePlan } from "../../src/match/plan.ts";
import type { ProtoScalar } from "../../src/proto/model/proto.ts";

/** A type of message as a plan and as the text of a `.proto` file, with a maker of values. */
export interface RandomMessage {
  readonly plan: MessagePlan;
  /** The file. The message is called `M0`, in the package `fuzz`. */
  readonly proto: string;
  readonly sample: () => unknown;
}

/** A type of value: its plan, its name in the `.proto`, and a maker of values. */
interface Sampled {
  readonly plan: ValuePlan;
  readonly type: string;
  readonly sample: () => unknown;
  /** Whether values can be told apart as keys, and may stand in a map. */
  readonly isKey?: boolean;
}

/** Deeper than this there are only scalars. */
const deepest = 3;

/** Names that have hurt others, as far as a `.proto` file can have them. */
const names = ["a", "id", "constructor", "toString", "__proto__", "value", "type", "hasOwnProperty", "p", "x0", "B"];

const texts = [
  "",
  "a",
  "tiny text",
  "exactly 12 b",
  "Ünïcödé",
  "天地玄黄",
  "🙂🚀",
  "a\u0000b",
  "\ufeff\ufffd",
  "x".repeat(40),
];
const longTexts = [...texts, "宇".repeat(70), "é".repeat(64), "y".repeat(130), "z".repeat(5000)];

/** Any message: every kind of member occurs. */
export function randomMessage(random: Random): RandomMessage {
  const maker = new Maker(random);
  const { plan, sample } = maker.message(0);
  const proto = [
    'syntax = "proto3";',
    "package fuzz;",
    'import "google/protobuf/timestamp.proto";',
    'import "google/protobuf/duration.proto";',
    'import "google/protobuf/struct.proto";',
    ...maker.declarations,
  ].join("\n");
  return { plan: plan as MessagePlan, proto, sample };
}

class Maker {
  readonly declarations: string[] = [];
  readonly #random: Random;
  #count = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  message(depth: number): Sampled {
    const random = this.#random;
    const name = `M${this.#count++}`;
    const form =
      depth > 0 && below(random, 5) === 0 ? "tuple" : depth > 0 && below(random, 6) === 0 ? "value" : "object";
    const size = form === "value" ? 1 : below(random, 7);
    const members: MemberPlan[] = [];
    const samples: (() => unknown)[] = [];
    const lines: string[] = [];
    const chosen = new Set<string>();
    let number = 0;
    const next = (): number => (number += 1 + (below(random, 6) === 0 ? below(random, 3000) : 0));
    while (members.length < size) {
      const member = pick(random, names);
      if (chosen.has(member)) continue;
      chosen.add(member);
      // Protobuf has rules of its own for names; only the numbers count here.
      const { plan, sample, text } = this.#member(member, `f${members.length}`, next, depth + 1, form === "object");
      members.push(plan);
      samples.push(sample);
      lines.push(text);
    }
    this.declarations.push(`message ${name} {\n${lines.map((line) => `  ${line}\n`).join("")}}`);
    const sample = (): unknown => {
      const parts = samples.map((each) => each());
      if (form === "value") return parts[0];
      if (form === "tuple") return parts;
      const object: Record<string, unknown> = {};
      members.forEach((member, i) => {
        if (parts[i] === undefined) return;
        Object.defineProperty(object, member.name, {
          value: parts[i],
          enumerable: true,
          writable: true,
          configurable: true,
        });
      });
      return object;
    };
    return { plan: { kind: "message", name: `fuzz.${name}`, form, members }, type: name, sample };
  }

  #member(
    name: string,
    field: string,
    next: () => number,
    depth: number,
    mayBeAbsent: boolean,
  ): { plan: MemberPlan; sample: () => unknown; text: string } {
    const random = this.#random;
    const sometimes = (sample: () => unknown, absent: unknown) => () => (below(random, 3) === 0 ? absent : sample());
    switch (below(random, 8)) {
      case 0: {
        // An empty list arrives as an absent one, so optional lists are not empty.
        const { plan, type, sample } = this.#value(depth);
        const isOptional = mayBeAbsent && below(random, 4) === 0;
        const number = next();
        const items = (): unknown[] =>
          Array.from({ length: below(random, below(random, 10) === 0 ? 200 : 4) + (isOptional ? 1 : 0) }, sample);
        const packed = below(random, 2) === 0;
        const isPackable = plan.kind === "enum" || (plan.kind === "scalar" && !["string", "bytes"].includes(plan.wire));
        const absent = isOptional ? "undefined" : "refused";
        return {
          plan: { kind: "list", name, number, value: plan, packed, container: "array", absent },
          sample: isOptional ? sometimes(items, undefined) : items,
          text: `repeated ${type} ${field} = ${number}${isPackable ? ` [packed = ${packed}]` : ""};`,
        };
      }
      case 1: {
        const key = this.#key();
        const { plan, type, sample } = this.#value(depth);
        const number = next();
        const container = key.type === "string" && below(random, 2) === 0 ? "record" : "map";
        const entries = (): unknown => {
          const pairs = Array.from({ length: below(random, 4) }, () => [key.sample(), sample()] as const);
          return container === "map" ? new Map(pairs) : Object.fromEntries(pairs);
        };
        return {
          plan: { kind: "map", name, number, key: key.plan as ScalarPlan, value: plan, container, absent: "refused" },
          sample: entries,
          text: `map<${key.type}, ${type}> ${field} = ${number};`,
        };
      }
      case 2: {
        const parts = Array.from({ length: 1 + below(random, 3) }, (_, i) => ({
          ...this.#value(depth),
          tag: `${field}_${i}`,
          number: next(),
        }));
        const cases: CasePlan[] = parts.map(({ tag, number, plan }) => ({ tag, number, value: plan }));
        const some = (): unknown => {
          const { tag, sample } = pick(random, parts);
          return { type: tag, value: sample() };
        };
        return {
          plan: { kind: "oneof", name, cases, absent: mayBeAbsent ? "undefined" : "refused" },
          sample: mayBeAbsent ? sometimes(some, undefined) : some,
          text: `oneof ${field} { ${parts.map(({ type, tag, number }) => `${type} ${tag} = ${number};`).join(" ")} }`,
        };
      }
      case 3: {
        const [array, type, wire] = pick(random, typedArrays);
        const { plan, sample } = this.#scalar(wire, type);
        const number = next();
        const create = (globalThis as unknown as Record<string, { from(items: unknown[]): unknown }>)[array];
        return {
          plan: { kind: "list", name, number, value: plan, packed: true, container: array, absent: "refused" },
          sample: () => create?.from(Array.from({ length: below(random, 5) }, sample)),
          text: `repeated ${wire} ${field} = ${number};`,
        };
      }
      default: {
        const { plan, type, sample } = this.#value(depth);
        const isMessage = plan.kind !== "scalar" && plan.kind !== "enum";
        const isExplicit = isMessage || below(random, 2) === 0;
        const absent = isExplicit && mayBeAbsent ? pick(random, ["undefined", "null", "refused"] as const) : "refused";
        const number = next();
        const given = absent === "refused" ? sample : sometimes(sample, absent === "null" ? null : undefined);
        return {
          plan: { kind: "field", name, number, value: plan, presence: isExplicit ? "explicit" : "implicit", absent },
          // A UUID cannot be empty, so one without presence is always there. The same holds for JSON's null.
          sample:
            plan.kind === "json" && absent !== "refused"
              ? () => given() ?? (absent === "null" ? null : undefined)
              : given,
          text: `${isExplicit && !isMessage ? "optional " : ""}${type} ${field} = ${number};`,
        };
      }
    }
  }

  #value(depth: number): Sampled {
    const random = this.#random;
    if (depth < deepest && below(random, 3) === 0) return this.message(depth);
    switch (below(random, 8)) {
      case 0:
        return this.#enum();
      case 1:
        return {
          plan: { kind: "date" },
          type: "google.protobuf.Timestamp",
          sample: () =>
            new Date(pick(random, [0, -1, 999, -62_135_596_800_000, 253_402_300_799_999, random.u32() * 1000])),
        };
      case 2:
        return {
          plan: { kind: "duration", type: "f64" },
          type: "google.protobuf.Duration",
          sample: () => pick(random, [0, 1, -1, 0.5, -1500.25, random.u32()]),
        };
      case 3:
        return { plan: { kind: "json" }, type: "google.protobuf.Value", sample: () => randomJson(random, 0) };
      default: {
        const [wire, types] = pick(random, scalars);
        return this.#scalar(wire, pick(random, types));
      }
    }
  }

  #key(): Sampled {
    const [wire, types] = pick(
      this.#random,
      scalars.filter(([one]) => !["double", "float", "bytes"].includes(one)),
    );
    const type = pick(this.#random, types);
    return this.#scalar(wire, type === "uuid" ? "string" : type);
  }

  #enum(): Sampled {
    const random = this.#random;
    const name = `E${this.#count++}`;
    const numbers = pick(random, [[0, 1, 2], [0, 5, -1, 300], Array.from({ length: 12 }, (_, i) => i * i)]);
    const choices = numbers.map((number, i) => ({ name: `${name}_${i}`, number }));
    const plan: EnumPlan = { kind: "enum", choices };
    this.declarations.push(`enum ${name} { ${choices.map((one) => `${one.name} = ${one.number};`).join(" ")} }`);
    return { plan, type: name, sample: () => pick(random, choices).name };
  }

  #scalar(wire: ProtoScalar, type: ScalarType): Sampled {
    return { plan: { kind: "scalar", wire, type }, type: wire, sample: () => randomScalar(this.#random, wire, type) };
  }
}

const small: readonly ScalarType[] = ["u8", "u16", "i8", "i16"];
const signed: readonly ScalarType[] = [...small, "i32", "int", "i64", "u32", "uint", "u64", "integer"];

/** Each scalar of a `.proto` with the types that a contract may have for it. */
const scalars: readonly (readonly [ProtoScalar, readonly ScalarType[]])[] = [
  ["bool", ["bool"]],
  ["string", ["string", "string", "string", "uuid"]],
  ["bytes", ["bytes"]],
  ["double", ["f64"]],
  ["float", ["f32"]],
  ["int32", signed],
  ["sint32", signed],
  ["sfixed32", signed],
  ["uint32", signed],
  ["fixed32", signed],
  ["int64", signed],
  ["sint64", signed],
  ["sfixed64", signed],
  ["uint64", signed],
  ["fixed64", signed],
];

const typedArrays: readonly (readonly [TypedArrayName, ScalarType, ProtoScalar])[] = [
  ["Float64Array", "f64", "double"],
  ["Float32Array", "f32", "float"],
  ["Int32Array", "i32", "sint32"],
  ["Uint16Array", "u16", "uint32"],
  ["Uint8Array", "u8", "fixed32"],
  ["BigInt64Array", "i64", "int64"],
  ["BigUint64Array", "u64", "fixed64"],
];

const bitsOf: Readonly<Partial<Record<ScalarType, number>>> = { u8: 8, u16: 16, u32: 32, i8: 8, i16: 16, i32: 32 };

/** Least and greatest integer of a type. */
function rangeOf(type: ScalarType | ProtoScalar): readonly [bigint, bigint] {
  if (type === "uint") return [0n, 2n ** 53n - 1n];
  if (type === "int") return [1n - 2n ** 53n, 2n ** 53n - 1n];
  if (type === "integer") return [-(2n ** 63n), 2n ** 64n - 1n];
  const bits = BigInt(bitsOf[type as ScalarType] ?? (type.endsWith("32") ? 32 : 64));
  const isUnsigned = type.startsWith("u") || type.startsWith("fixed");
  return isUnsigned ? [0n, 2n ** bits - 1n] : [-(2n ** (bits - 1n)), 2n ** (bits - 1n) - 1n];
}

/** A value that fits both types. */
export function randomScalar(random: Random, wire: ProtoScalar, type: ScalarType): unknown {
  switch (type) {
    case "bool":
      return below(random, 2) === 1;
    case "string":
      return pick(random, below(random, 8) === 0 ? longTexts : texts);
    case "uuid":
      return Buffer.from(random.bytes(16))
        .toString("hex")
        .replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
    case "bytes":
      return random.bytes(below(random, below(random, 10) === 0 ? 300 : 9));
    case "f64":
      return pick(random, [0, -0, 1.5, random.u32() / 7, Number.NaN, Number.NEGATIVE_INFINITY]);
    case "f32":
      return pick(random, [0, -0, Math.fround(random.u32() / 7), Number.NaN, Number.POSITIVE_INFINITY]);
    default: {
      const [least, greatest] = rangeOf(type);
      const [wireLeast, wireGreatest] = rangeOf(wire);
      const from = least > wireLeast ? least : wireLeast;
      const to = greatest < wireGreatest ? greatest : wireGreatest;
      const within = (value: bigint): bigint => (value < from ? from : value > to ? to : value);
      const value = within(
        pick(random, [
          from,
          to,
          0n,
          1n,
          -1n,
          127n,
          128n,
          300n,
          BigInt(random.u32()),
          (BigInt(random.u32()) ** 2n) >> BigInt(below(random, 64)),
        ]),
      );
      if (type === "u64" || type === "i64") return value;
      return type === "integer" && !Number.isSafeInteger(Number(value)) ? value : Number(value);
    }
  }
}

function randomJson(random: Random, depth: number): unknown {
  const leaves = [null, true, false, 0, 1.5, -7, "", "text", "ü"];
  if (depth > 2 || below(random, 2) === 0) return pick(random, leaves);
  const items = Array.from({ length: below(random, 4) }, () => randomJson(random, depth + 1));
  return below(random, 2) === 0 ? items : Object.fromEntries(items.map((item, i) => [pick(random, names) + i, item]));
}
