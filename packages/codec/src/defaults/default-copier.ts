/**
 * Fast copies of flat defaults, such as `[]` or `{ retries: 3 }`. A program may change its default at any time, so each
 * copy checks that the values are still primitive.
 */
import { chargeMemory, objectWords } from "../bytes/decoded-size.ts";
import { assertCopyable, copyDefault, isShared } from "./copy-default.ts";

/** Returns a function that copies `value` as {@link copyDefault} does, but inspects a flat value only on first use. */
export function defaultCopier(value: unknown): () => unknown {
  if (!isObject(value)) return () => value;
  assertCopyable(value);
  let isFlat: boolean | undefined;
  return () => {
    isFlat ??= isFlatData(value);
    if (!isFlat) return copyDefault(value);
    return Array.isArray(value) ? copyArray(value) : copyObject(value);
  };
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

/** Whether an object needs a copy, and has only ordinary properties with primitive values. */
function isFlatData(object: object): boolean {
  const prototype = Array.isArray(object) ? Array.prototype : Object.prototype;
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
