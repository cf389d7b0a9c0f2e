import { builtin } from "./node-modules.ts";

/** DNS lookups in progress, by host name. */
const pending = new Map<string, Promise<readonly string[]>>();

/**
 * Resolves a host name to its IP addresses with the system resolver.
 *
 * A lookup cannot be cancelled, and occupies one of libuv's four threads until it ends. Concurrent lookups of a name
 * are therefore coalesced, so that one name with unresponsive DNS servers cannot block lookups of other names.
 */
export function lookUp(host: string): Promise<readonly string[]> {
  const known = pending.get(host);
  if (known !== undefined) return known;
  const started = resolveHost(host).finally(() => pending.delete(host));
  pending.set(host, started);
  return started;
}

async function resolveHost(host: string): Promise<readonly string[]> {
  const found = await builtin("node:dns").promises.lookup(host, { all: true, order: "verbatim" });
  return found.map(({ address }) => address);
}
