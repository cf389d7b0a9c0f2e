import type { Code } from "pipit";

/** A service that a handler calls. All calls of a handler run in parallel, and are safe to retry. */
export interface Dependency {
  readonly service: string;
  /** Calls per request. Default 1. */
  readonly fanOut?: number;
  /** Set if the handler catches the error. */
  readonly optional?: { readonly timeoutMs?: number };
}

/** After its calls, a handler works in a first-in, first-out pool that ignores cancellation, as a database pool does. */
export interface Service {
  readonly instances: number;
  /** The size of each instance's pool. Default: unlimited. */
  readonly slots?: number;
  readonly workMs: number;
  readonly calls?: readonly Dependency[];
}

/** A fault of the first `instances` of a service. */
export type Fault = { readonly service: string; readonly instances: number } & (
  | { readonly kind: "errors"; readonly code: Code; readonly chance: number }
  // Stopped instances restart at their addresses, one by one during the incident's last `staggerMs`.
  | { readonly kind: "stopped"; readonly staggerMs?: number }
  | { readonly kind: "frozen" | "hanging" }
);

/** Something that goes wrong from time 0. A tenant's requests fail in the first service, and are not counted. */
export type Incident = { readonly forMs: number } & (
  | Fault
  | { readonly kind: "tenant"; readonly code: Code; readonly burst: number; readonly everyMs: number }
  | { readonly kind: "spike"; readonly factor: number }
);

/** A graph of services under load. Users call the first service, and each service calls only later ones. */
export interface Scenario {
  readonly services: Readonly<Record<string, Service>>;
  readonly usersPerSecond: number;
  /** If set, users send no deadline, and cancel their calls after this time. */
  readonly patienceMs?: number;
  /** Idle streams that the users' client keeps open to the first service. */
  readonly subscriptions?: number;
  readonly incidents: readonly Incident[];
  /** When the last user arrives. */
  readonly endMs: number;
}

/** How many calls each service gets for one user, without retries. */
export function callsPerUser(services: Scenario["services"]): Map<string, number> {
  const counts = new Map(Object.keys(services).map((name, index) => [name, index === 0 ? 1 : 0]));
  for (const [name, { calls = [] }] of Object.entries(services)) {
    for (const { service, fanOut = 1 } of calls) {
      counts.set(service, (counts.get(service) ?? 0) + fanOut * (counts.get(name) ?? 0));
    }
  }
  return counts;
}

export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}
