// The drivers that get single events from their servers, with a script in place of the connection.
import { once } from "node:events";
import type { EtcdClient } from "../../src/etcd/etcd-client.ts";
import { etcdDriver } from "../../src/etcd/etcd-driver.ts";
import { kubernetesDriver } from "../../src/kubernetes/driver.ts";
import type { RegistryDriver } from "../../src/remote/driver.ts";
import { fakeClock } from "../../../registry/test/fake-clock.ts";

/** One message of a server, which puts these pods into a state. */
export interface PodEvent {
  readonly pods: readonly string[];
  readonly state: "up" | "draining" | "gone";
}

/** What a server says of the service `quotes`. */
interface Script {
  readonly pods: readonly string[];
  /** Two events with several pods must not share any. */
  readonly events: readonly PodEvent[];
  /** Breaks the watch after the events. */
  readonly ending: Error | undefined;
}

/** Drivers that play a script without returning to the event loop, by the name of their server. */
export const scriptedDrivers: Readonly<Record<string, (script: Script) => RegistryDriver>> = {
  etcd,
  Kubernetes: (script) => kubernetes(script, (name) => ({ name })),
  "Kubernetes without pod names": (script) => kubernetes(script, () => undefined),
};

/** Returns sorted names, such as `old-000`. */
export function podNames(prefix: string, count: number): string[] {
  return Array.from({ length: count }, (_, index) => `${prefix}-${String(index).padStart(3, "0")}`);
}

function etcd(script: Script): RegistryDriver {
  const kvOf = (id: string, draining = false): object => ({
    key: btoa(`quotes/${id}:0`),
    value: btoa(JSON.stringify({ id, host: id, port: 1, draining })),
  });
  const encode = ({ pods, state }: PodEvent): object => ({
    events: pods.map((pod) => ({ type: state === "gone" ? "DELETE" : undefined, kv: kvOf(pod, state === "draining") })),
  });
  const client = {
    call: async () => ({ header: { revision: "1" }, kvs: script.pods.map((pod) => kvOf(pod)) }),
    stream: (_path: string, _body: object, signal: AbortSignal) => stream(script, encode, signal),
    close() {},
  } as unknown as EtcdClient;
  return etcdDriver({ client, server: "etcd", prefix: "", ttlMs: 10_000, clock: fakeClock() });
}

/** The pods of one event share a slice, and every other pod has its own. */
function kubernetes(script: Script, targetRefOf: (pod: string) => object | undefined): RegistryDriver {
  const states = new Map<string, PodEvent["state"]>(script.pods.map((pod) => [pod, "up"]));
  const groups = script.events.map(({ pods }) => pods).filter(({ length }) => length > 1);
  const groupOf = (pod = ""): readonly string[] => groups.find((pods) => pods.includes(pod)) ?? [pod];
  const endpointOf = (pod: string): object => ({
    addresses: [pod],
    targetRef: targetRefOf(pod),
    conditions: { terminating: states.get(pod) === "draining" },
  });
  const sliceOf = (pods: readonly string[]): object => ({
    metadata: { name: pods[0], resourceVersion: "1" },
    ports: [{ port: 1 }],
    endpoints: pods.filter((pod) => states.get(pod) !== "gone").map(endpointOf),
  });
  const encode = ({ pods, state }: PodEvent): string => {
    for (const pod of pods) states.set(pod, state);
    return JSON.stringify({ type: "MODIFIED", object: sliceOf(groupOf(pods[0])) });
  };
  const items = Array.from(new Set(script.pods.map(groupOf)), sliceOf);
  const text = JSON.stringify({ metadata: { resourceVersion: "1" }, items });
  return kubernetesDriver({
    http: {
      request: async () => ({ status: 200, headers: {}, text }),
      lines: (_request, signal) => stream(script, encode, signal),
      close() {},
    },
    server: "Kubernetes",
    resolve: (name) => ({ name, namespace: undefined, port: undefined }),
    namespace: async () => "default",
    token: undefined,
    ipFamily: "IPv4",
    clock: fakeClock(),
  });
}

async function* stream<T>(
  { events, ending }: Script,
  encode: (event: PodEvent) => T,
  signal: AbortSignal,
): AsyncGenerator<T, void, undefined> {
  yield* events.map(encode);
  if (ending !== undefined) throw ending;
  await once(signal, "abort");
}
