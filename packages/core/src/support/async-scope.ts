import { asyncHooks, type AsyncScope, runtimeVersions } from "../runtime/system-runtime.ts";

export type { AsyncScope };

const { AsyncResource } = asyncHooks;

/** Keeps the present async context. Not `AsyncLocalStorage.snapshot()`, which takes a hundred times as long in Node 20. */
export function keepScope(): AsyncScope {
  return new AsyncResource("PIPIT");
}

/**
 * Returns a function that makes scopes which begin as `home` is. What one of them enters by `AsyncLocalStorage.enterWith` is not in the others, nor
 * in `home`. They cost a tenth of a scope that is kept.
 */
export function scopesFrom(home: AsyncScope): () => AsyncScope {
  if (!storesInResource) return () => home;
  function Branch(): void {}
  Branch.prototype = home;
  const Scope = Branch as unknown as new () => AsyncScope;
  return () => new Scope();
}

/**
 * Before Node 24, a store that is entered becomes a property of the `AsyncResource` that runs, and stays there: so each scope is an object of its own,
 * with `home` as its prototype. Later versions, Bun and Deno forget it when `runInAsyncScope` returns.
 */
const storesInResource =
  Number.parseInt(runtimeVersions["node"] ?? "", 10) < 24 && !("bun" in runtimeVersions || "deno" in runtimeVersions);
