import { createRequire } from "node:module";
import { resolve } from "node:path";
import { pathToFileURL } from "node:url";

/** Node's errors for TypeScript that it cannot run: before 22.18 all of it, and after that enums and the like. */
const needsTsx: ReadonlySet<unknown> = new Set(["ERR_UNKNOWN_FILE_EXTENSION", "ERR_UNSUPPORTED_TYPESCRIPT_SYNTAX"]);

/** Imports a module of the user's project. If Node cannot run its TypeScript, the project's `tsx` does. */
export async function importModule(path: string): Promise<object> {
  const url = pathToFileURL(resolve(path)).href;
  try {
    return (await import(url)) as object;
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (!needsTsx.has(code)) throw error;
    const tsx = findTsx(url);
    if (tsx === undefined) throw new Error(`${message}; install tsx beside it: npm install tsx`, { cause: error });
    await import(tsx);
    return (await import(`${url}?tsx`)) as object; // Node would remember the failure for the same URL
  }
}

function findTsx(from: string): string | undefined {
  try {
    return pathToFileURL(createRequire(from).resolve("tsx")).href;
  } catch {
    return undefined;
  }
}
