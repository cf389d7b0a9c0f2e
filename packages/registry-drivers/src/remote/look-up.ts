import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";
import { lookUp } from "@pipit/core/internal";
import { builtin, ipVersion } from "@pipit/registry/internal";

/**
 * Creates a socket's `lookup`.
 *
 * @param turn which address of the preferred family to begin with. Node tries the next address only if it
 *   cannot connect, so a client counts up to get past a server that accepts connections and does not work.
 */
export function socketLookup(turn = 0): LookupFunction {
  return (host, options, callback) =>
    builtin("node:util").callbackify(lookUp)(host, (error, found) => {
      if (error !== null) return callback(error, []);
      const addresses = rotated(found, turn);
      if (options.all === true) callback(null, addresses);
      else callback(null, addresses[0]?.address ?? "", addresses[0]?.family);
    });
}

function rotated(found: readonly string[], turn: number): LookupAddress[] {
  const addresses = found.map((address) => ({ address, family: ipVersion(address) }));
  const preferred = addresses.filter(({ family }) => family === addresses[0]?.family);
  const others = addresses.filter(({ family }) => family !== addresses[0]?.family);
  const start = turn % preferred.length;
  return [...preferred.slice(start), ...preferred.slice(0, start), ...others];
}
