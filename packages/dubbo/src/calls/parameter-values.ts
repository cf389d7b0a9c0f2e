/*
 * Java converts an argument to its parameter's type without a check: it runs 2^32 + 5 as the `int` 5, 1.5 as 1, and `null`
 * as 0. Tested in packages/dubbo/test/sent-values.test.ts and packages/dubbo/peers/values.test.ts.
 */
import { expected, isBytes, parseInt64, setElements, withSegment } from "@pipit/codec/internal";

/** @throws Fault if Java would change the value */
export type ValueCheck = (value: unknown) => void;

/** For each primitive type, whether it holds a value. Java itself rejects a value of another kind, such as a list. */
const primitives: ReadonlyMap<string, (value: unknown) => boolean> = new Map([
  ["boolean", () => true],
  ["byte", integerOf(8)],
  ["short", integerOf(16)],
  ["int", integerOf(32)],
  ["long", integerOf(64)],
  // A `float` rounds by its nature, but must not overflow.
  ["float", (value) => !Number.isFinite(value) || Number.isFinite(Math.fround(value as number))],
  ["double", (value) => typeof value !== "bigint" || BigInt(Number(BigInt.asIntN(64, value))) === value],
  ["char", (value) => typeof value !== "string" || value.length === 1],
]);

const boxes: ReadonlyMap<string, string> = new Map([
  ["java.lang.Byte", "byte"],
  ["java.lang.Short", "short"],
  ["java.lang.Integer", "int"],
  ["java.lang.Long", "long"],
  ["java.lang.Float", "float"],
  ["java.lang.Double", "double"],
  ["java.lang.Character", "char"],
]);

/** Returns the check for a parameter of a Java type, such as `int` or `long[]`. Undefined for a class that needs none. */
export function valueCheckOf(type: string): ValueCheck | undefined {
  if (type.endsWith("[]")) {
    const checkItem = valueCheckOf(type.slice(0, -2));
    return checkItem && ((value) => checkItems(value, checkItem));
  }
  const holds = primitives.get(boxes.get(type) ?? type);
  if (holds === undefined) return undefined;
  const isNullable = boxes.has(type);
  return (value) => {
    const fits = value === null || value === undefined ? isNullable : holds(value);
    if (!fits) expected(`a Java ${type}`, value, "range");
  };
}

function checkItems(value: unknown, checkItem: ValueCheck): void {
  // Bytes are sent as a `byte[]`, whose elements have the same bits.
  const isList = Array.isArray(value) || (ArrayBuffer.isView(value) && !isBytes(value));
  const items = isList ? (value as readonly unknown[]) : (setElements(value) ?? []);
  let i = 0;
  try {
    for (; i < items.length; i++) checkItem(items[i]);
  } catch (error) {
    throw withSegment(error, `[${i}]`);
  }
}

function integerOf(bits: number): (value: unknown) => boolean {
  const limit = 2 ** (bits - 1);
  return (value) => {
    if (typeof value === "number") return Number.isInteger(value) && value >= -limit && value < limit;
    // An `int64String` is sent as a `long`.
    const integer = parseInt64(value);
    return integer === undefined || (integer >= -limit && integer < limit);
  };
}
