import type { Registry } from "pipit";
import type { Failure } from "../history.ts";
import { ownService } from "../system/own-lease.ts";
import { Side, Work } from "../system/protocols.ts";
import type { System } from "../system/system.ts";

interface Listed {
  readonly id: string;
  readonly state: string;
  readonly weight: number;
}

/** Checks that the registry server, the client and each gossip member list exactly the live servers and leases. */
export async function checkRegistry(system: System): Promise<Failure[]> {
  const { environment, registries, machines, backends, clientHost } = system;
  const client = registries.of(clientHost);
  if (client === undefined) return [];
  const { server, gossip } = registries;
  const { twoServices, emptyProtection } = environment.options;

  const stored = (service: string): Listed[] | undefined =>
    server?.entriesOf(service).map(({ instance, draining }) => ({ ...instance, state: draining ? "draining" : "up" }));
  const seenBy = async (registry: Registry, service: string): Promise<Listed[]> =>
    (await registry.list(service)).instances.filter(({ state }) => state !== "stale" || !emptyProtection);

  const live = backends.filter(({ isLive }) => isLive);
  const servers = live.map(({ id, isServing }) => ({ id, state: isServing ? "up" : "draining", weight: 1 }));
  const members = gossip === undefined ? [] : live.flatMap(({ host }) => registries.of(host) ?? []);
  const failures: Failure[] = [];
  for (const { name } of twoServices ? [Work, Side] : [Work]) {
    const entries = stored(name);
    if (entries !== undefined)
      failures.push(...compare("the registry does not list exactly the live servers", entries, servers));
    for (const registry of [client, ...members]) {
      failures.push(
        ...compare("a process does not see exactly the live servers", await seenBy(registry, name), servers),
      );
    }
  }

  const leases = stored(ownService) ?? (await seenBy(client, ownService));
  for (const { name, lease } of machines) {
    const isHeld = lease !== undefined && lease.state !== "gone";
    const expected = isHeld
      ? [{ id: name, state: lease.state === "up" ? "up" : "draining", weight: lease.weight }]
      : [];
    const found = leases.filter(({ id }) => id === name);
    const [failure] = compare("the registry differs from a lease", found, expected);
    const hasOtherWeight = found.length === 1 && found[0]?.state === expected[0]?.state;
    const hasRefusedMetadata = isHeld && lease.hasRefusedMetadata && server !== undefined && hasOtherWeight;
    if (failure !== undefined) failures.push({ ...failure, hasRefusedMetadata });
  }
  return failures;
}

function compare(rule: string, found: readonly Listed[], expected: readonly Listed[]): Failure[] {
  if (format(found) === format(expected)) return [];
  return [{ rule, detail: `[${format(found)}], expected [${format(expected)}]` }];
}

function format(instances: readonly Listed[]): string {
  return instances
    .map(({ id, state, weight }) => (state === "up" ? `${id} with weight ${weight}` : `${id} ${state}`))
    .sort()
    .join(", ");
}
