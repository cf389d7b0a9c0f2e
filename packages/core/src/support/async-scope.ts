import { AsyncResource } from "node:async_hooks";

/**
 * The async context of one place in the program, kept so that functions can run in it later: with the stores that each `AsyncLocalStorage` had
 * there, and with the active span of a tracer.
 *
 * Connections, timers and queues are shared by many calls, and what they call runs in the context of whichever call was there first. So every
 * function of the user that one of them may lead to runs in a scope that was kept where the function belongs: that of its call, its handler, or of
 * the client or server.
 */
export type AsyncScope = Pick<AsyncResource, "runInAsyncScope">;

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
  Number.parseInt(process.versions.node, 10) < 24 && !("bun" in process.versions) && !("deno" in process.versions);
