import { pathKeys } from "@pipit/codec/internal";

/** Gives an error about a message the `path` of the invalid value or unknown key, as a `CodecError` has it. */
export function withPath<E extends Error>(error: E, path: string): E {
  return Object.assign(error, { path });
}

/** The `path` of an error, such as `$.lines[0]`; empty if it has none. */
export function pathOf(error: Error): string {
  return "path" in error && typeof error.path === "string" ? error.path : "";
}

/** Whether the field that `error` is about is not in the path of `other`. */
export function isAboutOtherField(error: Error, other: Error): boolean {
  const key = pathKeys(pathOf(error)).at(-1);
  return key !== undefined && !pathKeys(pathOf(other)).includes(key);
}
