/*
 * ArkType returns its input, in which a getter is not enumerable, so only its schema shows which getters belong to the
 * output. Tested in test/peers/values/arktype.test.ts.
 */
import type { StandardSchemaV1 } from "../../engine/types.ts";
import type { Members } from "./definitions.ts";

/** The members of a type's `json` whose arrays are not unions. */
const listKinds = /* @__PURE__ */ new Set([
  "required",
  "optional",
  "index",
  "prefix",
  "optionals",
  "postfix",
  "morphs",
]);

/** The names of the getters that belong to the output: the fields that the ArkType schemas among `schemas` list, at any depth. */
export function outputGettersOf(schemas: readonly StandardSchemaV1[]): readonly string[] {
  const types = schemas.filter((schema) => schema["~standard"].vendor === "arktype");
  return [...new Set(types.flatMap((type) => namesIn((type as { readonly json?: unknown }).json)))];
}

/** @param node a part of a type's `json`, in which a field is `{ key, value }` and a union is an array */
function namesIn(node: unknown): string[] {
  if (typeof node !== "object" || node === null) return [];
  if (Array.isArray(node)) {
    // A member that does not match reads fields too, so a name counts only if each member with fields lists it.
    const [first = [], ...others] = node.map(namesIn).filter((names) => names.length > 0);
    return first.filter((name) => others.every((names) => names.includes(name)));
  }
  const { key } = node as Members;
  const parts = Object.entries(node).flatMap(([kind, part]): unknown => (listKinds.has(kind) ? part : [part]));
  return [...(typeof key === "string" ? [key] : []), ...parts.flatMap(namesIn)];
}
