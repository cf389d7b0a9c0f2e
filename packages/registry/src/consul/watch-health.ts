import type { RemoteEntry, WatchListener } from "../driver/index.ts";
import { decodeMetadata, recordsFor } from "../remote/entry-metadata.ts";
import { RecordList } from "../remote/record-list.ts";
import type { Clock } from "../system/clock.ts";
import type { ConsulClient } from "./consul-client.ts";
import { servingCheck } from "./consul-session.ts";

/** Pause between blocking queries, in milliseconds. Limits the load on Consul while a service changes constantly. */
const pauseMs = 100;

/** An element of the response of https://developer.hashicorp.com/consul/api-docs/health#list-service-instances-for-service */
interface ServiceHealth {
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
  readonly failing: readonly Check[];
}

/** Options of {@link watchHealth}. */
export interface WatchHealthOptions {
  readonly client: ConsulClient;
  /** Maps a service to its name in Consul. */
  readonly nameOf: (service: string) => string;
  readonly requiredTags: readonly string[];
  /** Maximum duration of a query, in milliseconds, which bounds the time to notice a hung agent. */
  readonly waitMs: number;
  readonly clock: Clock;
}

/** Watches the instances of a service by blocking queries, until `signal` aborts. */
export async function watchHealth(
  { client, nameOf, requiredTags, waitMs, clock }: WatchHealthOptions,
  service: string,
  listener: WatchListener,
  signal: AbortSignal,
): Promise<void> {
  const path = `/v1/health/service/${encodeURIComponent(nameOf(service))}`;
  const list = new RecordList(listener, idOf, (health: ServiceHealth) => entryOf(health, service));
  let index = 0;
  while (!signal.aborted) {
    const answer = await client.query<ServiceHealth>(path, { index, waitMs, signal });
    const tagged = answer.result.filter(({ Service }) => requiredTags.every((tag) => Service.Tags?.includes(tag)));
    const found = list.parse(recordsFor(service, tagged, ({ Service }) => Service.Meta));
    const healthy = found.filter(({ failing }) => failing.length === 0).map(({ entry }) => entry);
    const unready = found.filter(({ failing }) => !failing.every(isHeartbeat)).map(({ entry }) => entry.instance.id);
    listener.onEntries(healthy, new Set(unready));
    // An index that went backwards, as after restoring a snapshot, must be reset. The index 0 never blocks.
    index = answer.index < index ? 0 : answer.index || 1;
    await new Promise<void>((resolve) => clock.after(pauseMs, resolve));
  }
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
  const weight = (hasWarning ? Service.Weights?.Warning : Service.Weights?.Passing) ?? 1;
  const record = { id: idOf(health), service, host: Service.Address || Node.Address, port: Service.Port, weight };
  const entry = decodeMetadata(record, Service.Meta);
  return { entry: critical.some(isMaintenance) ? { ...entry, draining: true } : entry, failing };
}

function isMaintenance({ CheckID }: Check): boolean {
  return CheckID === "_node_maintenance" || CheckID.startsWith("_service_maintenance:");
}

/** Whether a check also fails when only Consul is unreachable, unlike a probe of the instance. */
function isHeartbeat({ CheckID, Type }: Check): boolean {
  return CheckID === "serfHealth" || Type === "ttl";
}
