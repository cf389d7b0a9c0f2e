/*
 * Zod 4.6 compares the keys of an intersection's two sides by searching lists, in a time that grows with the
 * square of their number. These functions do that work in linear time, and leave nothing for Zod to compare.
 */
import { isRejectedKey, maxIssues } from "./limit-issues.ts";
import type { ZodIssue, ZodPayload } from "@pipit/codec/internal";

type Fields = Record<string, unknown>;

/** Gives both sides the merged output. If their outputs conflict, each keeps only its value at the first conflict. */
export function mergeOutputs(left: ZodPayload, right: ZodPayload): void {
  const merged = merge(left.value, right.value);
  left.value = merged instanceof Conflict ? merged.left : merged;
  right.value = merged instanceof Conflict ? merged.right : merged;
}

/** If a side rejects many keys, withdraws the rejections of both sides. Returns an issue for the keys that both reject. */
export function withdrawKeys(left: ZodPayload, right: ZodPayload): ZodIssue | undefined {
  const hasManyKeys = (issue: ZodIssue): boolean => keysOf(issue).length > maxIssues;
  const issue = left.issues.find(hasManyKeys) ?? right.issues.find(hasManyKeys);
  if (issue === undefined) return undefined;
  const rightKeys = new Set(right.issues.flatMap(keysOf));
  const keys = left.issues.flatMap(keysOf).filter((key) => rightKeys.has(key));
  for (const side of [left, right]) side.issues = side.issues.filter((one) => keysOf(one).length === 0);
  return keys.length === 0 ? undefined : { ...issue, keys };
}

/** The keys of the side's own object that an issue rejects. */
function keysOf(issue: ZodIssue): readonly string[] {
  const { code, path = [], keys = [] } = issue;
  if (isRejectedKey(issue)) return [String(path[0])];
  return code === "unrecognized_keys" && path.length === 0 ? keys : [];
}

/** Two outputs that cannot be merged, inside objects that keep their path for Zod's error. */
class Conflict {
  readonly left: unknown;
  readonly right: unknown;

  constructor(left: unknown, right: unknown) {
    this.left = left;
    this.right = right;
  }
}

/** Follows Zod's `mergeValues`. */
function merge(left: unknown, right: unknown): unknown {
  // oxlint-disable-next-line no-restricted-globals -- names the class, and does not read the clock
  if (left === right || (left instanceof Date && right instanceof Date && +left === +right)) return left;
  if (isPlain(left) && isPlain(right)) {
    const merged = { ...left, ...right };
    if (Object.hasOwn(merged, "__proto__")) delete merged["__proto__"];
    for (const key of Object.keys(left)) {
      if (key === "__proto__" || !Object.prototype.propertyIsEnumerable.call(right, key)) continue;
      const value = (merged[key] = merge(left[key], right[key]));
      if (value instanceof Conflict) return conflictAt(key, value);
    }
    return merged;
  }
  if (!Array.isArray(left) || !Array.isArray(right) || left.length !== right.length) return new Conflict(left, right);
  const items: unknown[] = [];
  for (let index = 0; index < left.length; index++) {
    const item = merge(left[index], right[index]);
    if (item instanceof Conflict) return conflictAt(index, item);
    items.push(item);
  }
  return items;
}

function conflictAt(key: string | number, { left, right }: Conflict): Conflict {
  return new Conflict({ [key]: left }, { [key]: right });
}

/** Follows Zod's `isPlainObject`. */
function isPlain(value: unknown): value is Fields {
  if (typeof value !== "object" || value === null || Array.isArray(value)) return false;
  const { constructor } = value;
  return typeof constructor !== "function" || Object.hasOwn(Object(constructor.prototype) as object, "isPrototypeOf");
}
