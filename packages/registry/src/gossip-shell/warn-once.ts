import { messageOf } from "@pipit/core/internal";
import type { GossipRegistryEvent } from "./gossip-options.ts";

/**
 * The default `onEvent`: emits a process warning for the first fault event of each type. Without it, a misconfiguration
 * would surface only as calls that find no instance.
 */
export function warnOnce(warn: (text: string) => void): (event: GossipRegistryEvent) => void {
  const reported = new Set<GossipRegistryEvent["type"]>();
  return (event) => {
    // An earlier mismatch or resolution failure already explains why no seed responded.
    if (reported.has(event.type) || (event.type === "notJoined" && reported.size > 0)) return;
    const text = faultOf(event);
    if (text === undefined) return;
    reported.add(event.type);
    warn(`Gossip: ${text}`);
  };
}

/** Describes a fault event and its remedy. Returns `undefined` for the events of a healthy cluster. */
export function faultOf(event: GossipRegistryEvent): string | undefined {
  switch (event.type) {
    case "notJoined":
      return (
        `no member answers at ${event.seeds.join(", ") || "any seed"}. This is expected for the first member of ` +
        "a cluster; otherwise check the address, and that its port is open for UDP and TCP"
      );
    case "seedFailed":
      return `cannot resolve seed ${event.seed}: ${messageOf(event.error)}`;
    case "keyMismatch":
      return `${event.from} and this process have different keys (option keys), and ignore each other`;
    case "clusterMismatch":
      return `ignoring ${event.from}, which has a different cluster name (option cluster)`;
    case "conflict":
      return (
        `member id "${event.winner.id}" is also used by the process at ${event.winner.address}, so this process ` +
        "has left the cluster. Give each process a unique id and address, then restart this process"
      );
    case "recordIgnored":
      return `ignoring an instance announced by member "${event.owner}": ${event.error.message}`;
    default:
      return undefined;
  }
}

/** The warning for a member that can reach its peers, but that they cannot reach at its advertised `address`. */
export function unreachableWarning(address: string): string {
  return (
    `Gossip: other members cannot reach this process at ${address}, and keep suspecting it. ` +
    "Set the option advertise to an address that they can reach, and open the port for UDP and TCP"
  );
}
