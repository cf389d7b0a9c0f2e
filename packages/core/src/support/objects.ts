import { Simple, Tagged } from "@pipit/codec";
import { classNameOf } from "@pipit/codec/internal";

/** An object or an array, to be read by key. */
export type Fields = Record<string | number, unknown>;

/** Whether a value is an object of any kind. */
export function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Whether a value is an object literal, and not an instance of a class. */
export function isPlainObject(value: unknown): value is Fields {
  if (!isObject(value)) return false;
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}

/** Whether encoders write an object as its own fields. They refuse an instance with a `Symbol.toStringTag`. */
export function hasFields(value: object): value is Fields {
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Object.prototype || prototype === null) return true;
  return classNameOf(value) === "Object" && !(value instanceof Tagged || value instanceof Simple);
}
