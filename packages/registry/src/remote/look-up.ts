import type { LookupAddress } from "node:dns";
import type { LookupFunction } from "node:net";
import { builtin } from "../system/builtin.ts";

type Answer = (error: NodeJS.ErrnoException | null, addresses: LookupAddress[]) => void;

/** Callbacks waiting for the in-flight lookup of each host name. */
const waiting = new Map<string, Answer[]>();

/**
 * A socket `lookup` that deduplicates concurrent lookups of a name. An abandoned `getaddrinfo` keeps one of libuv's
 * four threads busy until it returns.
 */
export const sharedLookup: LookupFunction = (host, options, callback) => {
  const answer: Answer = (error, addresses) => {
    if (error !== null || options.all === true) callback(error, addresses);
    else callback(null, addresses[0]?.address ?? "", addresses[0]?.family);
  };
  const others = waiting.get(host);
  if (others !== undefined) {
    others.push(answer);
    return;
  }
  const all = [answer];
  waiting.set(host, all);
  builtin("node:dns").lookup(host, { all: true, verbatim: true }, (error, addresses) => {
    waiting.delete(host);
    for (const notify of all) notify(error, addresses);
  });
};
