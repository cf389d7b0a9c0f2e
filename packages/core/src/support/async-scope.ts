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
 * Whether `AsyncLocalStorage.enterWith` keeps its store on the running `AsyncResource`, as before Node 24. Each scope
 * must then be a separate object that inherits from its parent. Later versions, Bun and Deno discard the store when
 * `runInAsyncScope` returns.
 */
const storesInResource =
  Number.parseInt(runtimeVersions["node"] ?? "", 10) < 24 && !("bun" in runtimeVersions || "deno" in runtimeVersions);
