import { loadBuiltin } from "./system-runtime.ts";

/** Reads a file synchronously, or returns `undefined` if it does not exist. */
export function readIfThere(path: string): Uint8Array | undefined {
  try {
    return (loadBuiltin("node:fs") as { readFileSync(path: string): Uint8Array }).readFileSync(path);
  } catch (error) {
    if ((error as { code?: unknown }).code === "ENOENT") return undefined;
    throw error;
  }
}
