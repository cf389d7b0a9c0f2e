/*
 * A message of a Standard Schema keeps two things that version 1.0 lost in transit: CBOR made a number of a small
 * bigint, and JSON dropped a property that was `undefined`. Contracts rely on both, as when a bigint is sent to
 * `z.number()`. So a decoder marks a message that has either, and a validator may take it in its exact or lossy form.
 */
import { classNameOf } from "../bytes/codec-error.ts";
import { setOwn } from "./own-properties.ts";
import type { StandardIssue } from "./types.ts";

/** What the lossy form of a message loses. */
export type Loss = "bigint" | "undefined";

const losses = /* @__PURE__ */ new WeakMap<object, Loss>();

/** Marks a decoded message that has a lossy form. A lone bigint is boxed for this, until {@link exactForm} unboxes it. */
export function markLoss(message: unknown, loss: Loss): object {
  const marked = Object(message) as object;
  losses.set(marked, loss);
  return marked;
}

/** What the lossy form of a decoded message loses; undefined if the message has only one form. */
export function lossOf(message: unknown): Loss | undefined {
  return losses.get(message as object);
}

/** A decoded message as it was sent. */
export function exactForm(message: unknown): unknown {
  return lossOf(message) !== undefined && classNameOf(message) === "BigInt" ? (message as object).valueOf() : message;
}

/** Returns the exact form of a decoded message, and makes that its only form. */
export function unmark(message: unknown): unknown {
  const exact = exactForm(message);
  losses.delete(message as object);
  return exact;
}

/** A decoded message as version 1.0 decoded it: a copy if it is marked, and else the message itself. */
export function lossyForm(message: unknown): unknown {
  const loss = lossOf(message);
  return loss === undefined ? message : lose(exactForm(message), loss);
}

/** The forms of a decoded message, in the order in which a validator tries them. */
export function formsOf(message: unknown): readonly unknown[] {
  const loss = lossOf(message);
  if (loss === undefined) return [message];
  const forms = [exactForm(message), lossyForm(message)];
  // The order keeps what `z.unknown()` gets for a bigint, and lets an optional property arrive as `undefined`.
  return loss === "bigint" ? forms.reverse() : forms;
}

/** Whether a value is a bigint that CBOR's integers do not distinguish from a number. */
export function isSmallBigint(value: unknown): value is bigint {
  return typeof value === "bigint" && Number.isSafeInteger(Number(value));
}

/** Whether an issue is about a value that differs between the forms of `message`. If not, both forms are invalid. */
export function concernsLoss(issues: readonly StandardIssue[], message: unknown): boolean {
  const isLost = lossOf(message) === "bigint" ? isSmallBigint : (one: unknown): boolean => one === undefined;
  // Each value is visited once, however many issues lead to it.
  const values = new Set(issues.map((issue) => valueAt(exactForm(message), issue)));
  for (const value of values) {
    if (isLost(value)) return true;
    for (const child of childrenOf(value)) values.add(child);
  }
  return false;
}

/** The value that an issue is about, or else the innermost value on its path. */
function valueAt(message: unknown, { path = [] }: StandardIssue): unknown {
  let value = message;
  for (const part of path) {
    const key = typeof part === "object" ? part?.key : part;
    // Validators differ in how they name the items of a `Map` or `Set`.
    if (!(Array.isArray(value) || isPlain(value)) || !Object.hasOwn(value, key)) break;
    value = (value as Record<PropertyKey, unknown>)[key];
  }
  return value;
}

function lose(value: unknown, loss: Loss): unknown {
  if (loss === "bigint" && isSmallBigint(value)) return Number(value);
  const copy = (child: unknown): unknown => lose(child, loss);
  if (Array.isArray(value)) return value.map(copy);
  if (value instanceof Map || value instanceof Set) {
    const items = [...value].map(copy);
    const result = value instanceof Map ? new Map(items as [unknown, unknown][]) : new Set(items);
    // 1 and 1n are different keys.
    return result.size === value.size ? result : value;
  }
  if (!isPlain(value)) return value;
  const result = {};
  for (const [key, member] of Object.entries(value))
    if (member !== undefined || loss !== "undefined") setOwn(result, key, copy(member));
  return result;
}

function childrenOf(value: unknown): unknown[] {
  if (Array.isArray(value) || value instanceof Map || value instanceof Set) return [...(value as unknown[])];
  return isPlain(value) ? Object.values(value) : [];
}

function isPlain(value: unknown): value is object {
  return typeof value === "object" && value !== null && Object.getPrototypeOf(value) === Object.prototype;
}
