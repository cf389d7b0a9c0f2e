import type { ClientCore } from "./call/client-core.ts";

const cores = new WeakMap<object, ClientCore>();

/** Associates a client with its internal state, so that strategies such as `broadcast` can look that state up. */
export function attachCore(client: object, core: ClientCore): void {
  cores.set(client, core);
}

/** Returns a client's internal state. @throws TypeError for an object that `createClient` did not make */
export function coreOf(client: object): ClientCore {
  const core = cores.get(client);
  if (core === undefined) throw new TypeError("Expected a client made by createClient");
  return core;
}
