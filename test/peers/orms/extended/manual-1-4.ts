import { relative } from "node:path";
import { codeBlock } from "../../../../tooling/manual.ts";
import { root } from "../../../../tooling/repository.ts";
import type { Library } from "../libraries.ts";

/** A library with the store that the manual of 1.4 printed, which users have copied. It has one pool, and no guard. */
export function withStoreOf14(library: Library, file: string): Library {
  const page = relative(root, process.env["MANUAL_1_4"] as string);
  const store = `${codeBlock(page, `// ${file}`)}\nexport const forStore = { db };`;
  return { ...library, store, hasOnePool: true, isGuarded: false, prunesAll: true };
}
