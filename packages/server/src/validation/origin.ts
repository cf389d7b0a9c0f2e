/*
 * A parent's `toJSON` usually turns a nested entity into plain data, but may also put something else in its place. Only
 * a comparison of the result with the original shows which.
 */
import { attempt, encodedMember, entityMember, isObjectOrArrayLiteral } from "./members.ts";
import { contentOf, type Fields, isObject, isSameValue } from "./same-value.ts";
import { hasFields } from "./sendable-part.ts";
import { dataOf } from "./to-json.ts";

/**
 * What a parent's `toJSON` has done to a nested object:
 * - `copied`: at most left some fields out;
 * - `changed`: overwritten or added values;
 * - `replaced`: returned an object with another MongoDB `_id`, or with none of the original's values.
 */
export type Origin = "copied" | "changed" | "replaced";

/**
 * Returns the most that any parent has done to `original`.
 *
 * @param forms the nested object in the `toJSON` result of each parent
 */
export function originOf(forms: readonly unknown[], original: unknown): Origin {
  const origins = forms.map((form) => compare(form, original));
  return origins.includes("replaced") ? "replaced" : origins.includes("changed") ? "changed" : "copied";
}

/** Whether two array elements have the same MongoDB `_id`, or else agree in all the fields that both have. */
export function isSameRecord(element: object, source: unknown): boolean {
  if (!isObject(source)) return false;
  // The elements of a nested array are compared when they are reached.
  if (Array.isArray(element)) return Array.isArray(source);
  const first = contentOf(element);
  const second = contentOf(source);
  const shared = Object.keys(first).filter((key) => key in second);
  const keys = shared.includes("_id") ? ["_id"] : shared;
  return keys.length > 0 && keys.every((key) => isSameValue(dataOf(first[key]), dataOf(second[key])));
}

function compare(form: unknown, original: unknown): Origin {
  // A member's `toJSON` may throw, and instances with cycles cannot be compared. Neither counts as equal.
  const isPart = attempt(() => isPartOf(form, original)) === true;
  if (sharesValue(form, original)) return isPart ? "copied" : "changed";
  // An original with only nulls or getters has no value to share, even with a complete copy.
  const data = dataOf(original);
  return isPart && isPartOf(hasFields(data) ? { ...data } : data, form) ? "copied" : "replaced";
}

/** Each object whose comparison has begun, and what it is compared with. A deep clone may have back references. */
type Visited = Map<unknown, unknown>;

/** Whether `form` differs from `original` at most by lacking fields, at any depth. */
function isPartOf(form: unknown, original: unknown, visited: Visited = new Map()): boolean {
  if (form === original || form === undefined) return true;
  const data = dataOf(form);
  const originalData = dataOf(original);
  if (!isObjectOrArrayLiteral(data) || !isObject(originalData)) return isSameValue(data, originalData);
  if (Array.isArray(data) && data.length !== (originalData as Fields)["length"]) return false;
  if (visited.get(form) === original) return true;
  visited.set(form, original);
  return Object.keys(data).every((key) => isPartOf(data[key], originalMember(original, originalData, key), visited));
}

/** Whether `form` has the `_id` of `original`; or, unless both have one, any of its values, at any depth. */
function sharesValue(form: unknown, original: unknown, visited: Visited = new Map()): boolean {
  // A placeholder is full of nulls, so they prove nothing.
  if (form === undefined || form === null) return false;
  if (form === original) return true;
  const data = dataOf(form);
  const originalData = dataOf(original);
  if (!isObjectOrArrayLiteral(data) || !isObject(originalData)) return isSameValue(data, originalData);
  if (visited.get(form) === original) return false;
  visited.set(form, original);
  const memberOf = (key: string): unknown => originalMember(original, originalData, key);
  const keys = data["_id"] !== undefined && memberOf("_id") !== undefined ? ["_id"] : Object.keys(data);
  return keys.some((key) => attempt(() => sharesValue(data[key], memberOf(key), visited)) === true);
}

/** A member of `data`, the result of the entity's own `toJSON`, or else of the entity. */
function originalMember(entity: unknown, data: unknown, key: string): unknown {
  return attempt(() => {
    const member = encodedMember(data, key);
    return member === undefined ? entityMember(entity, key) : member;
  });
}
