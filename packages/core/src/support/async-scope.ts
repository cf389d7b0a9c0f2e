import { asyncHooks, type AsyncScope, isWorkerd, runtimeVersions } from "../runtime/system-runtime.ts";

export type { AsyncScope };

const { AsyncResource } = asyncHooks;

/** Captures the current async context. `AsyncLocalStorage.snapshot()` is a hundred times slower in Node 20. */
export function keepScope(): AsyncScope {
  return new AsyncResource("PIPIT");
}

/**
 * Returns a function that creates isolated async contexts that inherit from `home`: a value set in one by
 * `AsyncLocalStorage.enterWith` is not visible in the others or in `home`. Ten times cheaper than {@link keepScope}.
 */
export function scopesFrom(home: AsyncScope): () => AsyncScope {
  if (!storesInResource) return () => home;
  function Branch(): void {}
  Branch.prototype = home;
  const Scope = Branch as unknown as new () => AsyncScope;
  return () => new Scope();
}

/**
 * Whether a value set by `AsyncLocalStorage.enterWith` stays on the current `AsyncResource`, as before Node 24. Each
 * call then needs its own async context object, or the value would leak to other calls. Later versions and other
 * runtimes discard the value when `runInAsyncScope` returns.
 */
const storesInResource = /* @__PURE__ */ nodeMajor() < 24;

/**
 * Whether an async context is an immutable map of stores, as since Node 24. `AsyncLocalStorage.run` then copies the map,
 * and nothing that runs in a captured context changes it.
 */
export const scopesAreImmutable: boolean = /* @__PURE__ */ nodeMajor() >= 24;

/** The major version of Node, or NaN in other runtimes. */
function nodeMajor(): number {
  if ("bun" in runtimeVersions || "deno" in runtimeVersions || isWorkerd) return Number.NaN;
  return Number.parseInt(runtimeVersions["node"] ?? "", 10);
}
