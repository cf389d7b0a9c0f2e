/** The generated code of large schemas, in which each container is a function, and many stores are divided. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { randomCodec } from "../fuzz/support/random-codec.ts";
import { below, type Random, seededRandom } from "../fuzz/support/random.ts";
import { interpreted } from "../src/engine/codec.ts";
import { compile } from "../src/engine/compile.ts";
import { planOf } from "../src/engine/plan.ts";
import { array, bool, type Codec, nullable, optional, struct, tuple, union, Writer } from "../src/index.ts";
import { mayCompile } from "../src/support/may-compile.ts";
import { hex } from "./engines.ts";

const skip = !mayCompile() && "no code is generated here";
const namesOf = (count: number): string[] => Array.from({ length: count }, (_, i) => `f${i}`);
/** Inherited and numeric names, and those of generated variables. */
const oddNames = ["__proto__", "toString", "7", "1000", "o", "c0", "v0", "_0"];

/** A struct of 68 fields of any type, most of them optional. */
function randomRow(random: Random) {
  const fields = [...namesOf(60), ...oddNames].map((name) => ({
    name,
    isOptional: below(random, 4) > 0,
    ...randomCodec(random, 2),
  }));
  const declared = fields.map(({ name, isOptional, codec }) => [name, isOptional ? optional(codec) : codec]);
  const sample = (): object => {
    const present = fields.filter(({ isOptional }) => !isOptional || below(random, 2) === 0);
    return Object.fromEntries(present.map((field) => [field.name, field.sample()]));
  };
  return { Row: struct(Object.fromEntries(declared)) as Codec<object>, sample };
}

/** Calls the generated code itself, because a codec would hide a bailout by using the interpreter. */
function assertSameAsInterpreter(codec: Codec<unknown>, values: readonly unknown[]): void {
  const code = compile(planOf(codec["~def"]));
  assert.ok(code);
  const slow = interpreted(codec);
  for (const value of values) {
    const bytes = slow.encode(value);
    const writer = new Writer();
    code.encode(writer, value);
    assert.equal(hex(writer.take()), hex(bytes));
    const decoded: unknown = code.decode(bytes, undefined, 0, bytes.length, false);
    const expected = slow.decode(bytes);
    assert.deepEqual(decoded, expected);
    assert.deepEqual(Object.keys(decoded ?? {}), Object.keys(expected ?? {}));
  }
}

test("generated code of a large schema has the interpreter's bytes, values and field order", { skip }, () => {
  for (let seed = 1; seed <= 5; seed++) {
    const { Row, sample } = randomRow(seededRandom(seed));
    assertSameAsInterpreter(Row, [sample(), sample(), sample()]);
    assertSameAsInterpreter(nullable(Row), [sample(), null]);
    assertSameAsInterpreter(array(Row), [[], [sample(), sample()]]);
    assertSameAsInterpreter(union({ row: Row, flag: bool }), [
      { type: "row", value: sample() },
      { type: "flag", value: true },
    ]);
  }
});

test("a schema with a struct or tuple of more than 127 members is not compiled", { skip }, () => {
  const structOf = (count: number) => struct(Object.fromEntries(namesOf(count).map((name) => [name, bool])));
  const tupleOf = (count: number) => tuple(namesOf(count).map(() => bool));
  for (const create of [structOf, tupleOf]) {
    assert.notEqual(compile(planOf(array(create(127))["~def"])), undefined);
    assert.equal(compile(planOf(array(create(128))["~def"])), undefined);
  }
});
