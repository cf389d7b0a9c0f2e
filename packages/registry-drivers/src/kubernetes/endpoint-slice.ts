import { formatAddress } from "@pipit/core/internal";
import { createInstance } from "@pipit/registry/internal";
import type { WatchListener, RemoteEntry } from "../remote/driver.ts";
import type { KubernetesService } from "./service-name.ts";

/** The parts of an `EndpointSlice` (`discovery.k8s.io/v1`) that are used here. */
export interface EndpointSlice {
  readonly metadata: {
    readonly name: string;
    readonly resourceVersion: string;
    readonly labels?: Readonly<Record<string, string>>;
  };
  readonly addressType?: string;
  readonly endpoints?: readonly Endpoint[] | null;
  readonly ports?: readonly Port[] | null;
}

interface Endpoint {
  readonly addresses: readonly string[];
  readonly conditions?: { readonly ready?: boolean; readonly serving?: boolean; readonly terminating?: boolean };
  readonly targetRef?: { readonly name?: string };
  readonly zone?: string;
}

interface Port {
  readonly name?: string;
  readonly port?: number | null;
}

/** The conditions of an endpoint, best first. A `terminating` pod still serves; a `stopping` pod no longer does. */
const conditionOrder = ["ready", "terminating", "stopping", "unready"] as const;

/** One endpoint of a slice, with the port to call. */
export interface SliceEndpoint {
  readonly entry: RemoteEntry;
  readonly condition: (typeof conditionOrder)[number];
  /** Whether the endpoint has no `targetRef`, as in a slice written by hand. Its id is then its address. */
  readonly isAnonymous: boolean;
}

/** Returns the endpoints of a slice. */
export function readSlice(
  slice: EndpointSlice,
  service: string,
  { port }: KubernetesService,
  onIgnored: WatchListener["onIgnored"],
): SliceEndpoint[] {
  const endpoints: SliceEndpoint[] = [];
  // Kubernetes copies the labels of a Service to its slices.
  const tag = slice.metadata.labels?.["pipit-tag"];
  for (const { addresses, conditions = {}, targetRef, zone } of slice.endpoints ?? []) {
    const [host = ""] = addresses; // all addresses of an endpoint lead to the same pod
    try {
      const id = targetRef?.name ?? host;
      const instance = createInstance({ id, service, host, port: findPort(slice.ports ?? [], port), zone, tag }, 0);
      const condition = conditionOf(conditions);
      const entry = { instance, draining: condition !== "ready", owner: "" };
      endpoints.push({ entry, condition, isAnonymous: targetRef?.name === undefined });
    } catch (error) {
      // All endpoints of a slice have the same ports.
      onIgnored(slice.metadata.name, error);
      break;
    }
  }
  return endpoints;
}

/** An absent `ready` or `serving` counts as true, as in kube-proxy. */
function conditionOf({ ready, serving, terminating }: NonNullable<Endpoint["conditions"]>): SliceEndpoint["condition"] {
  if (terminating === true) return serving === false ? "stopping" : "terminating";
  return ready === false ? "unready" : "ready";
}

/**
 * Merges the endpoints of all slices into the arguments of {@link WatchListener.onEntries}. A pod appears in several
 * slices if it is dual-stack or moving between them, or if several Services select it. A tag then wins, and
 * next the address family, because Kubernetes updates the slices of one family after those of the other.
 *
 * Follows kube-proxy: ready pods take the calls, and if there are none, terminating pods that still serve.
 */
export function mergeSlices(
  slices: Iterable<readonly SliceEndpoint[]>,
  ipFamily: "IPv4" | "IPv6",
  listsUnready = false,
): [entries: RemoteEntry[], leaving: Set<string>] {
  const rank = ({ condition, entry }: SliceEndpoint): number =>
    (entry.instance.tag === undefined ? 2 * conditionOrder.length : 0) +
    (entry.instance.host.includes(":") === (ipFamily === "IPv6") ? 0 : conditionOrder.length) +
    conditionOrder.indexOf(condition);
  const merged = new Map<string, SliceEndpoint>();
  // Sorted, so that the result does not depend on the order of the slices.
  for (let endpoint of [...slices].flat().sort((a, b) => a.entry.instance.port - b.entry.instance.port)) {
    const { entry, isAnonymous } = endpoint;
    const { id, host, port } = entry.instance;
    if (isAnonymous && (merged.get(id)?.entry.instance.port ?? port) !== port) {
      // Another process on the same host.
      const instance = { ...entry.instance, id: formatAddress(host, port) };
      endpoint = { ...endpoint, entry: { ...entry, instance } };
    }
    const known = merged.get(endpoint.entry.instance.id);
    if (known === undefined || rank(endpoint) < rank(known)) merged.set(endpoint.entry.instance.id, endpoint);
  }
  const ready = [...merged.values()].filter(({ condition }) => condition === "ready");
  const readyTags = new Set(ready.map(({ entry }) => entry.instance.tag));
  const entries: RemoteEntry[] = [];
  const leaving = new Set<string>();
  for (const [id, { entry, condition }] of merged) {
    if (condition !== "ready") leaving.add(id);
    const hasReady = readyTags.has(undefined) || readyTags.has(entry.instance.tag);
    if (condition === "terminating" && !hasReady) entries.push({ ...entry, draining: false });
    else if (listsUnready || condition !== "unready") entries.push(entry);
  }
  return [entries, leaving];
}

function findPort(ports: readonly Port[], wanted: string | number | undefined): number {
  if (typeof wanted === "number") return wanted;
  const found = wanted === undefined && ports.length === 1 ? ports[0] : ports.find(({ name }) => name === wanted);
  if (typeof found?.port === "number") return found.port;
  const names = ports.map(({ name, port }) => `${name ?? ""}:${port}`).join(", ");
  throw new TypeError(
    wanted === undefined
      ? `The Service has ${ports.length} ports (${names}): name one of them, as in "quotes:rpc"`
      : `The Service has no port named "${wanted}"; available ports: ${names === "" ? "none" : names}`,
  );
}
