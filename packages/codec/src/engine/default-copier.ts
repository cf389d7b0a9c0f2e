/**
 * Fast copies of flat defaults, such as `[]` or `{ retries: 3 }`. A program may change its default at any time, so each
 * copy checks that the values are still primitive.
 */
import { compileCopy } from "#compiler";
import { chargeMemory, objectWords } from "../bytes/decoded-size.ts";
import { copyDefault, isShared } from "./copy-default.ts";

type Copy = () => unknown;

/** Generating code costs about as much as this many copies. */
const copiesBeforeCompiling = 1000;

/** Returns a function that copies `value` as {@link copyDefault} does, but inspects a flat value only on first use. */
export function defaultCopier(value: unknown): Copy {
  if (!isObject(value)) return () => value;
  let isFlat: boolean | undefined;
  if (Array.isArray(value)) {
    return () => {
      isFlat ??= isFlatData(value, Array.prototype);
      return isFlat ? copyArray(value) : copyDefault(value);
    };
  }
  let copies = 0;
  let compiled: Copy | undefined;
  return () => {
    if (compiled !== undefined) return compiled() ?? copyObject(value);
    if (!(isFlat ??= isFlatData(value, Object.prototype))) return copyDefault(value);
    if (++copies === copiesBeforeCompiling) compiled = compileCopy(value);
    return copyObject(value);
  };
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Whether an object needs a copy, and has only ordinary properties with primitive values. */
function isFlatData(object: object, prototype: object): boolean {
  if (Object.getPrototypeOf(object) !== prototype || isShared(object)) return false;
  return Reflect.ownKeys(object).every((key) => {
    const { writable, enumerable, value } = Object.getOwnPropertyDescriptor(object, key) as PropertyDescriptor;
    return typeof key === "string" && writable && (enumerable || Array.isArray(object)) && !isObject(value);
  });
}

function copyArray(items: readonly unknown[]): unknown {
  for (let i = 0; i < items.length; i++) if (isObject(items[i])) return copyDefault(items);
  chargeMemory(objectWords + items.length);
  return items.length === 0 ? [] : [...items];
}

function copyObject(object: object): unknown {
  let words = objectWords;
  for (const key in object) {
    if (isObject(object[key as never])) return copyDefault(object);
    words++;
  }
  chargeMemory(words);
  return { ...object };
}
