// `#builtin` without the `node` import condition: in browsers, and in bundles whose target runtime is unknown.
const host = globalThis as { readonly process?: { getBuiltinModule?(id: string): unknown } };

/** Loads a Node module, or returns `undefined` if the runtime has none. */
export function findBuiltin(id: string): unknown {
  return host.process?.getBuiltinModule?.(id);
}
