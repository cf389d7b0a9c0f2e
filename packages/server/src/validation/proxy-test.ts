// Tested in sent-output.test.ts.
import { loadBuiltin } from "@pipit/core/internal";

type IsProxy = (value: object) => boolean;

let loaded: { readonly isProxy?: IsProxy } | undefined;

/** Returns the function that recognizes a Proxy without running its traps. Undefined in a runtime without Node's modules. */
export function proxyTest(): IsProxy | undefined {
  try {
    loaded ??= (loadBuiltin("node:util") as { types: { isProxy: IsProxy } }).types;
  } catch {
    loaded = {};
  }
  return loaded.isProxy;
}
