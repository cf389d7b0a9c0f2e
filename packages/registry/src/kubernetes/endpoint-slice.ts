import { createInstance } from "../instances/instance.ts";
import type { WatchListener, RemoteEntry } from "../remote/driver.ts";
import type { KubernetesService } from "./service-name.ts";

/** The parts of an `EndpointSlice` (`discovery.k8s.io/v1`) that are used here. */
export interface EndpointSlice {
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly addressType?: string;
  readonly endpoints?: readonly Endpoint[] | null;
  readonly ports?: readonly Port[] | null;
}

interface Endpoint {
  readonly addresses: readonly string[];
  readonly conditions?: { readonly ready?: boolean; readonly terminating?: boolean };
  readonly targetRef?: { readonly name?: string };
  readonly zone?: string;
}

interface Port {
  readonly name?: string;
  readonly port?: number | null;
}

/** Returns the ready and the terminating (draining) pods of a slice. */
export function readSlice(
  slice: EndpointSlice,
  service: string,
  { port }: KubernetesService,
  onIgnored: WatchListener["onIgnored"],
): RemoteEntry[] {
  const entries: RemoteEntry[] = [];
  for (const { addresses, conditions = {}, targetRef, zone } of slice.endpoints ?? []) {
    // A terminating pod is never ready. Without a condition it counts as ready.
    const draining = conditions.terminating === true;
    if (!draining && conditions.ready === false) continue;
    const [host = ""] = addresses; // all addresses of an endpoint lead to the same pod
    try {
      const id = targetRef?.name ?? host;
      const instance = createInstance({ id, service, host, port: findPort(slice.ports ?? [], port), zone }, 0);
      entries.push({ instance, draining, owner: "" });
    } catch (error) {
      // All endpoints of a slice have the same ports.
      onIgnored(slice.metadata.name, error);
      break;
    }
  }
  return entries;
}

/** Merges the entries of all slices. A pod appears in several if it is dual-stack or moving between slices. */
export function mergeSlices(slices: Iterable<readonly RemoteEntry[]>): RemoteEntry[] {
  const merged = new Map<string, RemoteEntry>();
  for (const entry of [...slices].flat()) {
    const known = merged.get(entry.instance.id);
    if (known === undefined || isBetter(entry, known)) merged.set(entry.instance.id, entry);
  }
  return [...merged.values()];
}

/** Whether `entry` should replace `known` for one pod. Non-draining wins, then IPv4, whatever the slice order. */
function isBetter(entry: RemoteEntry, known: RemoteEntry): boolean {
  if (entry.draining !== known.draining) return known.draining;
  return known.instance.host.includes(":") && !entry.instance.host.includes(":");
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
