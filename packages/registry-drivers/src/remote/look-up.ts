import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";
import { builtin } from "@pipit/registry/internal";

type Answer = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

/** Callbacks waiting for the in-flight lookup of each host name. */
const waiting = new Map<string, Answer[]>();

/**
 * Creates a socket's `lookup`.
 *
 * @param turn which address of the preferred family to begin with. Node tries the next address only if it
 *   cannot connect, so a client counts up to get past a server that accepts connections and does not work.
 */
export function socketLookup(turn = 0): LookupFunction {
  return (host, options, callback) =>
    sharedLookup(host, (error, found) => {
      if (error !== null) return callback(error, found);
      const addresses = rotated(found, turn);
      if (options.all === true) callback(null, addresses);
      else callback(null, addresses[0]?.address ?? "", addresses[0]?.family);
    });
}

function rotated(addresses: readonly LookupAddress[], turn: number): LookupAddress[] {
  const preferred = addresses.filter(({ family }) => family === addresses[0]?.family);
  const others = addresses.filter(({ family }) => family !== addresses[0]?.family);
  const start = turn % preferred.length;
  return [...preferred.slice(start), ...preferred.slice(0, start), ...others];
}

/** Joins concurrent lookups of a name. An abandoned `getaddrinfo` keeps one of libuv's four threads busy until it returns. */
function sharedLookup(host: string, answer: Answer): void {
  const others = waiting.get(host);
  if (others !== undefined) {
    others.push(answer);
    return;
  }
  const all = [answer];
  waiting.set(host, all);
  builtin("node:dns").lookup(host, { all: true, order: "verbatim" }, (error, addresses) => {
    waiting.delete(host);
    for (const notify of all) notify(error, addresses);
  });
}
