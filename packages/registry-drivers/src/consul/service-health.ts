import type { RemoteEntry, WatchListener } from "../driver/index.ts";
import { decodeMetadata, fieldIn, recordsFor } from "../remote/entry-metadata.ts";
import { RecordList } from "../remote/record-list.ts";
import { servingCheck } from "./consul-session.ts";

/** An element of the response of https://developer.hashicorp.com/consul/api-docs/health#list-service-instances-for-service */
export interface ServiceHealth {
  readonly Node: { readonly Node: string; readonly Address: string };
  readonly Service: {
    readonly ID: string;
    readonly Address: string;
    readonly Port: number;
    readonly Tags?: readonly string[] | null;
    readonly Meta?: Readonly<Record<string, string>> | null;
    readonly Weights?: { readonly Passing: number; readonly Warning: number };
  };
  readonly Checks?: readonly Check[] | null;
}

interface Check {
  readonly CheckID: string;
  readonly Status: string;
  readonly Type?: string;
}

/** An instance, and its critical checks other than those that only drain it. */
interface CheckedEntry {
  readonly entry: RemoteEntry;
  /** The entry with its registered weight. Set only if Pipit has registered it, and one of its checks warns. */
  readonly unwarned: RemoteEntry | undefined;
  readonly failing: readonly Check[];
}

/** The API path that lists the instances with this name in Consul. */
export function healthPath(name: string): string {
  return `/v1/health/service/${encodeURIComponent(name)}`;
}

/**
 * Returns a function that passes Consul's list of a service's instances to `listener`. An instance that lacks a required
 * tag, fails a probe or is draining is reported as leaving, since no outage of Consul has that effect.
 */
export function healthReporter(
  service: string,
  requiredTags: readonly string[],
  listener: WatchListener,
): (all: readonly ServiceHealth[]) => void {
  const list = new RecordList(listener, idOf, (health: ServiceHealth) => entryOf(health, service));
  const isTagged = ({ Service }: ServiceHealth): boolean => requiredTags.every((tag) => Service.Tags?.includes(tag));
  return (all) => {
    const found = list.parse(recordsFor(service, all.filter(isTagged), ({ Service }) => Service.Meta));
    const untagged = all.filter((one) => !isTagged(one)).map((one) => fieldIn(one.Service.Meta, "id") ?? idOf(one));
    const unready = found.filter(({ entry, failing }) => entry.draining || !failing.every(isHeartbeat));
    listener.onEntries(healthyEntries(found), new Set([...untagged, ...unready.map(({ entry }) => entry.instance.id)]));
  };
}

/** The healthy entries that are stored under one name in Consul, each with the service that registered it. */
export function entriesUnder(
  name: string,
  all: readonly ServiceHealth[],
  listener: Pick<WatchListener, "onIgnored">,
): RemoteEntry[] {
  const parse = (one: ServiceHealth): CheckedEntry => entryOf(one, fieldIn(one.Service.Meta, "service") ?? name);
  return healthyEntries(new RecordList(listener, idOf, parse).parse(all));
}

function healthyEntries(found: readonly CheckedEntry[]): RemoteEntry[] {
  const healthy = found.filter(({ failing }) => failing.length === 0);
  // A warning moves calls to the other instances. If all have one, it would only make their weights equal.
  const isShared = healthy.every(({ entry, unwarned }) => unwarned !== undefined || !takesCalls(entry));
  return healthy.map(({ entry, unwarned = entry }) => (isShared ? unwarned : entry));
}

function takesCalls({ draining, instance }: RemoteEntry): boolean {
  return !draining && instance.weight > 0;
}

function idOf({ Node, Service }: ServiceHealth): string {
  return `${Node.Node}/${Service.ID}`;
}

/** An instance in maintenance mode is draining. */
function entryOf(health: ServiceHealth, service: string): CheckedEntry {
  const { Node, Service } = health;
  const checks = health.Checks ?? [];
  const critical = checks.filter(({ Status }) => Status === "critical");
  const failing = critical.filter((check) => !isMaintenance(check) && !check.CheckID.startsWith(servingCheck));
  const hasWarning = checks.some(({ Status }) => Status === "warning");
  const record = { id: idOf(health), service, host: Service.Address || Node.Address, port: Service.Port };
  const withWeight = (weight: number | undefined): RemoteEntry => {
    const entry = decodeMetadata({ ...record, weight: weight ?? 1 }, Service.Meta);
    return critical.some(isMaintenance) ? { ...entry, draining: true } : entry;
  };
  const isOwn = fieldIn(Service.Meta, "owner") !== undefined;
  return {
    entry: withWeight(hasWarning ? Service.Weights?.Warning : Service.Weights?.Passing),
    unwarned: hasWarning && isOwn ? withWeight(Service.Weights?.Passing) : undefined,
    failing,
  };
}

function isMaintenance({ CheckID }: Check): boolean {
  return CheckID === "_node_maintenance" || CheckID.startsWith("_service_maintenance:");
}

/** Whether a check also fails when only Consul is unreachable, unlike a probe of the instance. */
function isHeartbeat({ CheckID, Type }: Check): boolean {
  return CheckID === "serfHealth" || Type === "ttl";
}
