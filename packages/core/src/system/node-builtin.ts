// `#builtin` under the `node` import condition. This is the only static import of a Node module in the packages.
import { createRequire } from "node:module";

/** Loads a Node module. `getBuiltinModule` exists since Node 20.16; `createRequire` ignores its path for built-ins. */
export function findBuiltin(id: string): unknown {
  return (process.getBuiltinModule ?? createRequire(process.execPath))(id);
}
