import { AsyncResource, type AsyncScope, type AsyncStorage, createAsyncStorage, isNode } from "./system-runtime.ts";

export type { AsyncScope };

/** Jest's `--detectOpenHandles` lists every live async resource, unless its `hasRef` returns false. */
class KeptScope extends AsyncResource {
  hasRef(): boolean {
    return false;
  }
}

/** Captures the current async context. */
export function keepScope(): AsyncScope {
  return new KeptScope("PIPIT");
}

/**
 * Sets whether Jest lists `scope` as an open handle. A server's scope stands in for its socket, which Jest cannot trace
 * back to a test across an `await`.
 */
export function markScopeOpen(scope: AsyncScope, isOpen: boolean): void {
  Object.assign(scope, { hasRef: () => isOpen });
}

/**
 * Returns a function that creates isolated async contexts that inherit from `home`: a value set in one by
 * `AsyncLocalStorage.enterWith` is not visible in the others or in `home`.
 */
export function scopesFrom(home: AsyncScope): () => AsyncScope {
  // Runtimes other than Node also discard such a value when `runInAsyncScope` returns.
  if (scopesAreImmutable() || !isNode) return () => home;
  return () => home.runInAsyncScope(keepScope);
}

/**
 * Whether an async context is an immutable map of stores, as on Node, unless it runs with
 * `--no-async-context-frame`. `AsyncLocalStorage.run` then copies the map, and nothing that runs in a captured context
 * changes it.
 */
export function scopesAreImmutable(): boolean {
  return (hasContextFrames ??= probeContextFrames());
}

let hasContextFrames: boolean | undefined;

function probeContextFrames(): boolean {
  if (!isNode) return false;
  const probe = createAsyncStorage() as NodeStorage;
  // A sandbox may report a version of Node without offering its modules.
  if (typeof probe.enterWith !== "function") return false;
  const scope = keepScope();
  scope.runInAsyncScope(() => probe.enterWith(true));
  const isDiscarded = scope.runInAsyncScope(() => probe.getStore()) === undefined;
  probe.disable();
  return isDiscarded;
}

interface NodeStorage extends AsyncStorage<unknown> {
  enterWith(store: unknown): void;
  disable(): void;
}
