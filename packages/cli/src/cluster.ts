import { type GossipRegistry, gossipRegistry, type GossipRegistryEvent, type InstanceView } from "@pipit/registry";
import { type CommandOptions, ofArguments } from "./command-line.ts";
import { toJson } from "./json-values.ts";
import type { Terminal } from "./terminal.ts";

/** Prints the members of a gossip cluster, as the member at `seed` knows them. */
export async function printMembers(seed: string, options: CommandOptions, terminal: Terminal): Promise<void> {
  await withRegistry(seed, options, terminal, async (registry) => {
    for (const member of registry.members()) if (member.id !== registry.id) await terminal.print(toJson(member));
  });
}

/** Prints the instances of a service, or of all services. The last part of the service's name is enough. */
export async function printInstances(
  seed: string,
  service: string | undefined,
  options: CommandOptions,
  terminal: Terminal,
): Promise<void> {
  await withRegistry(seed, options, terminal, async (registry) => {
    const instances = await instancesOf(registry, service);
    for (const instance of instances) await terminal.print(toJson(instance));
    if (instances.length === 0) terminal.printError(describeAbsence(registry, service));
  });
}

/** The addresses of a service's instances. The last part of its name is enough. @throws Error if there are none */
export async function findServers(
  seed: string,
  service: string,
  options: CommandOptions,
  terminal: Terminal,
): Promise<readonly string[]> {
  let addresses: readonly string[] = [];
  await withRegistry(seed, options, terminal, async (registry) => {
    const instances = await instancesOf(registry, service);
    if (instances.length === 0) throw new Error(describeAbsence(registry, service));
    addresses = instances.map(({ host, port }) => `${host.includes(":") ? `[${host}]` : host}:${port}`);
  });
  return [...new Set(addresses)];
}

async function instancesOf(registry: GossipRegistry, service: string | undefined): Promise<readonly InstanceView[]> {
  await registry.list(service ?? "any"); // resolves when the records of the cluster have arrived, whatever the name
  const names = registry
    .services()
    .filter((name) => service === undefined || name === service || name.endsWith(`.${service}`));
  const snapshots = await Promise.all(names.map((name) => registry.list(name)));
  return snapshots.flatMap(({ instances }) => instances);
}

function describeAbsence(registry: GossipRegistry, service: string | undefined): string {
  const known = registry.services();
  if (service === undefined) return "Nobody serves anything";
  return `Nobody serves "${service}"; ${known.length === 0 ? "nor any other service" : `there are ${known.join(", ")}`}`;
}

/** Opens a registry that sees the cluster without becoming a member, and closes it after `use`. */
async function withRegistry(
  seed: string,
  { cluster, host }: CommandOptions,
  { environment }: Terminal,
  use: (registry: GossipRegistry) => Promise<void>,
): Promise<void> {
  const key = environment["GOSSIP_KEY"] || undefined; // an empty variable is none
  let onEvent: (event: GossipRegistryEvent) => void = () => {};
  const registry = ofArguments(() =>
    gossipRegistry({
      seeds: [seed],
      member: false,
      host,
      cluster,
      keys: key === undefined ? undefined : [Buffer.from(key, "base64")],
      onEvent: (event) => onEvent(event),
    }),
  );
  const joined = new Promise<void>((resolve, reject) => {
    onEvent = (event) => {
      const why = joinFailureOf(event);
      if (why !== undefined) reject(new Error(`Cannot join the cluster at ${seed}: ${why}`));
      else if (event.type === "joined") resolve();
    };
  });
  try {
    await Promise.all([registry.open(), joined]);
    await use(registry);
  } finally {
    await registry.close();
  }
}

/** Why the cluster cannot be joined, if this event means that. */
function joinFailureOf(event: GossipRegistryEvent): string | undefined {
  switch (event.type) {
    case "keyMismatch":
      return "its key is another; GOSSIP_KEY has to hold the cluster's, in base64";
    case "clusterMismatch":
      return "its cluster has another name; give it with --cluster";
    case "seedFailed":
      return (event.error as Error).message;
    case "notJoined":
      return "nobody answered";
    default:
      return undefined;
  }
}
