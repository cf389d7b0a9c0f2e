import { createRequire } from "node:module";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

// The libraries are installed outside of the workspaces, so their types are not there.
// oxlint-disable-next-line typescript/no-explicit-any
export type Untyped = any;

/** Imports a package that install.ts has installed. */
export function load(name: string): Promise<Untyped> {
  const { resolve } = createRequire(join(process.env["VALUE_LIBRARIES"] as string, "package.json"));
  return import(pathToFileURL(resolve(name)).href);
}
