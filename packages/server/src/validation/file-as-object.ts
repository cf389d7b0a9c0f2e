/*
 * ArkType returns its input. For a schema that lists only a file's `name` and `size`, that is the `File` itself, whose
 * whole content an encoder would send. Tested in test/peers/values/arktype.test.ts.
 */
import type { StandardSchemaV1 } from "@pipit/codec";
import { isFile, issuePath, type ValidatorInput } from "@pipit/codec/internal";
import { planWalk, type Walk } from "@pipit/core/internal";
import type { Path } from "./members.ts";

const walks = new WeakMap<StandardSchemaV1, Walk | undefined>();

/** Throws if a message has a file where its schema lists an object's fields, and does not name the file's class. */
export function assertNoFileAsObject(schema: StandardSchemaV1, message: unknown): void {
  if (!walks.has(schema)) walks.set(schema, planWalk(schema, { isTarget: listsFields, ignoresPreprocess: false }));
  walks.get(schema)?.(message, (value, parts, keys, depth) => {
    if (!isFile(value) || parts.some(({ input }) => namesClassOf(input, value))) return value;
    const message =
      "the schema lists fields of a file, whose whole content would be sent. Return those fields in a plain object, " +
      "or declare a File";
    throw new TypeError(`${issuePath({ path: keys.slice(0, depth) as Path, message })}: ${message}`);
  });
}

function listsFields({ objects }: ValidatorInput): boolean {
  return objects.some((fields) => fields().size > 0);
}

function namesClassOf({ types, classes = [] }: ValidatorInput, file: object): boolean {
  if (types.includes("file") || types.includes("blob")) return true;
  return classes.some((named) => typeof named === "function" && file instanceof named);
}
