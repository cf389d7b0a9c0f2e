import { asyncHooks, type AsyncScope, runtimeVersions } from "../runtime/system-runtime.ts";

export type { AsyncScope };

const { AsyncResource } = asyncHooks;

/** Captures the current async context. `AsyncLocalStorage.snapshot()` is a hundred times slower in Node 20. */
export function keepScope(): AsyncScope {
  return new AsyncResource("PIPIT");
}

/**
 * Returns a factory of child scopes of `home`. A store set by `AsyncLocalStorage.enterWith` in one scope is not visible
 * in the others or in `home`. A child scope costs a tenth of {@link keepScope}.
 */
export function scopesFrom(home: AsyncScope): () => AsyncScope {
  if (!storesInResource) return () => home;
  function Branch(): void {}
  Branch.prototype = home;
  const Scope = Branch as unknown as new () => AsyncScope;
  return () => new Scope();
}

/**
 * Before Node 24, `enterWith` stores a property on the running `AsyncResource`, so each scope must be a separate object
 * that inherits from `home`. Later versions, Bun and Deno discard the store when `runInAsyncScope` returns.
 */
const storesInResource =
  Number.parseInt(runtimeVersions["node"] ?? "", 10) < 24 && !("bun" in runtimeVersions || "deno" in runtimeVersions);
