/*
 * Validators take any object for an object whose fields are all optional. A `Map` or a promise would then become `{}`,
 * which as a filter finds every row. A `struct` refuses such a value by the same rule.
 */
// Tested in test/integration/validation/declared-types.test.ts.
import type { StandardIssue, StandardSchemaV1 } from "@pipit/codec";
import { classNameOf, isTemporal, type ValidatorInput } from "@pipit/codec/internal";
import { type Fields, isObject } from "../../support/objects.ts";
import { type WalkedPart, planWalk, type Visit } from "./declared-parts.ts";

/** The types of a union's members that accept the instances of a class, apart from the one that has its name. */
const typesByClass: Readonly<Record<string, readonly string[]>> = { Array: ["tuple"], Blob: ["file"], File: ["blob"] };

/**
 * Returns a function that finds the first value of a message whose content its validator would silently drop. Undefined
 * if the validator has no object that may be empty.
 */
export function lostContentFinder(
  schema: StandardSchemaV1,
): ((message: unknown) => StandardIssue | undefined) | undefined {
  // Zod itself refuses an array for an object, and an instance for a record, with its own issue or the schema's fallback.
  const isZod = schema["~standard"].vendor === "zod";
  const isTarget = (input: ValidatorInput): boolean => mayBeEmpty(input) || (!isZod && input.types.includes("record"));
  const walk = planWalk(schema, { isTarget, ignoresPreprocess: false });
  if (walk === undefined) return undefined;
  return (message) => {
    let issue: StandardIssue | undefined;
    const visit: Visit = (value, parts, keys, depth) => {
      if (isObject(value) && value.constructor !== Object)
        issue ??= issueOfInstance(value, parts, keys.slice(0, depth), isZod);
      return value;
    };
    walk(message, visit);
    return issue;
  };
}

function issueOfInstance(
  value: object,
  parts: readonly WalkedPart[],
  path: readonly unknown[],
  isZod: boolean,
): StandardIssue | undefined {
  // PHP writes an empty object as `[]`.
  if (Array.isArray(value) && (isZod || value.length === 0)) return undefined;
  // The validator gets a Temporal value as text, unless it names the class.
  if (isTemporal(value)) return undefined;
  const name = classNameOf(value);
  if (name === "Object" || parts.some((part) => readsInstance(part, value, name))) return undefined;
  const keys = path.map((key) => (typeof key === "number" || typeof key === "string" ? key : "?"));
  return { path: keys, message: `expected an object, got ${name}${remedyFor(name)}` };
}

function mayBeEmpty({ types, objects, isOpen }: ValidatorInput): boolean {
  return (
    types.includes("object") &&
    objects.some((read) => {
      const fields = [...read().values()];
      // An object without fields asks for no content, unless it keeps all keys.
      if (fields.length === 0) return isOpen === true;
      return fields.every(({ presence, hasFallback }) => presence !== "required" || hasFallback === true);
    })
  );
}

/** Whether a part accepts the class of a value, or declares a field that the value has, such as the name of a file. */
function readsInstance({ input: { types }, objects }: WalkedPart, value: object, className: string): boolean {
  const accepting = ["instance", className.toLowerCase(), ...(typesByClass[className] ?? [])];
  if (types.some((type) => accepting.includes(type))) return true;
  // The `size` of a `Map` and its method `values` are no content.
  if (["Array", "Map", "Set"].includes(className)) return false;
  return objects.some(({ fields }) => fields.keys().some((name) => name in (value as Fields)));
}

function remedyFor(className: string): string {
  if (className === "Map") return ". Convert it with Object.fromEntries()";
  return className.endsWith("Promise") ? ". Add the missing await" : "";
}
