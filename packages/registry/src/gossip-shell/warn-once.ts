import { messageOf } from "@pipit/core/internal";
import type { GossipRegistryEvent } from "./gossip-options.ts";

/**
 * The listener of a registry without `onEvent`. With a wrong option, callers would otherwise only get "No endpoints for …", so the first event of
 * each such kind becomes a process warning. Later ones do not, since they repeat as long as the option is wrong.
 */
export function warnOnce(warn: (text: string) => void): (event: GossipRegistryEvent) => void {
  const told = new Set<GossipRegistryEvent["type"]>();
  return (event) => {
    // A mismatch or a name without an address already says why nobody has answered.
    if (told.has(event.type) || (event.type === "notJoined" && told.size > 0)) return;
    const text = faultOf(event);
    if (text === undefined) return;
    told.add(event.type);
    warn(`Gossip: ${text}`);
  };
}

/** What is wrong and what to correct; `undefined` for events of a healthy cluster. */
export function faultOf(event: GossipRegistryEvent): string | undefined {
  switch (event.type) {
    case "notJoined":
      return `no member answers at ${event.seeds.join(", ") || "any seed"}. Expected of the first member of a cluster; for any other, check the address, and that its port is open for UDP and TCP`;
    case "seedFailed":
      return `the seed ${event.seed} has no address: ${messageOf(event.error)}`;
    case "keyMismatch":
      return `${event.from} and this process have different keys (option keys), and ignore each other`;
    case "clusterMismatch":
      return `${event.from} belongs to a cluster of another name (option cluster), and is ignored`;
    case "conflict":
      return `another process, at ${event.winner.address}, has the id "${event.winner.id}" too and keeps it; this one has left the cluster. Give each an id and an address of its own, and restart this one`;
    case "recordIgnored":
      return `an instance that member "${event.owner}" announces is ignored: ${event.error.message}`;
    default:
      return undefined;
  }
}
