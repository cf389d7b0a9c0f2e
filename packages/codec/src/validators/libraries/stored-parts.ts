/*
 * Reads a schema of Zod or Valibot without calling a getter or function, since these may refer to later declarations, or
 * create schemas without end. Tested in test/integration/validation/own-defaults.test.ts.
 */
import type { Members } from "./definitions.ts";

/** The members of a definition that may be a function or getter that makes further schemas. */
export const makerNames: readonly string[] = ["shape", "getter"];

/** The definition of a schema. Undefined for any other value. */
export function storedDefinitionOf(value: object): Members | undefined {
  const definition = dataAt(dataAt(value, "_zod"), "def") ?? dataAt(value, "_def");
  // The fields of an object schema may have any name, such as `_def`.
  if (typeof (dataAt(definition, "typeName") ?? dataAt(definition, "type")) === "string") return definition as Members;
  return dataAt(value, "kind") === "schema" ? (value as Members) : undefined;
}

/** What a Zod schema that has run keeps of the results of its {@link makerNames}. It does not call them again. */
export function keptResultsOf(schema: object): unknown[] {
  return [dataAt(dataAt(schema, "_zod"), "innerType"), dataAt(dataAt(schema, "_cached"), "shape")];
}

/** The value of an own property that is not a getter. */
export function dataAt(owner: unknown, name: string): unknown {
  return typeof owner === "object" && owner !== null ? Object.getOwnPropertyDescriptor(owner, name)?.value : undefined;
}
