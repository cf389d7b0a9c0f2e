import { channel, type InstanceView, type OutgoingCall, type Registry, RpcError, type Snapshot } from "@pipit/core";
import { type VirtualClock, virtualClock } from "@pipit/simulation";
import { type ScriptedConnection, ScriptedTransport } from "../support/scripted-transport.ts";

/** Connecting, and each attempt, takes one step. */
const stepMs = 20;
const zones = ["a", "b", "c", "d"];

const unknownMethod = new RpcError("unimplemented", "Unknown method");
const overloaded = new RpcError("resource_exhausted", "Overloaded", { retryAfterMs: 50 });

/** A simulated server. It keeps its id when it is redeployed, like a pod of a StatefulSet. */
export interface FleetServer {
  instance: InstanceView;
  isReachable: boolean;
  /** The attempts that it has received for methods that it implements. */
  attempts: number;
  busyUntilMs: number;
}

/** Equal servers in four zones, with their registry and network. The servers of a zone are neighbors in the list. */
export class Fleet {
  readonly clock: VirtualClock = virtualClock();
  readonly transport: ScriptedTransport = new ScriptedTransport();
  readonly registry: Registry = { watch: () => this.#lists } as unknown as Registry;
  readonly servers: readonly FleetServer[];
  /** The calls that a server can take in a step, on average. It rejects the rest. */
  capacity: number = Number.POSITIVE_INFINITY;
  readonly #lists = channel<Snapshot>({ newest: 1 });
  readonly #open = new Map<ScriptedConnection, { server: FleetServer; generation: number }>();
  #revision = 0;

  constructor(size: number) {
    this.servers = Array.from({ length: size }, (_, index) => {
      const zone = zones[Math.floor((index * zones.length) / size)] as string;
      const place = { id: `pod-${10_000 + index}`, host: `host-${index}`, port: 1, generation: 1, zone };
      const rest = { service: "Shop", version: "", weight: 1, state: "up", metadata: Object.freeze({}) } as const;
      return { instance: Object.freeze({ ...place, ...rest }), isReachable: true, attempts: 0, busyUntilMs: 0 };
    });
    this.transport.onConnect = (connection) => {
      const [index, port] = connection.address.slice("host-".length).split(":");
      this.#open.set(connection, { server: this.servers[Number(index)] as FleetServer, generation: Number(port) });
    };
    this.#publish();
  }

  inZones(...names: string[]): FleetServer[] {
    return this.servers.filter(({ instance }) => names.includes(instance.zone));
  }

  drain(servers: readonly FleetServer[]): void {
    for (const server of servers) server.instance = Object.freeze({ ...server.instance, state: "draining" });
    this.#publish();
  }

  /** Stops the servers' processes, and starts the version that has the method `rent` on another port. */
  upgrade(servers: readonly FleetServer[]): void {
    for (const server of servers) {
      server.instance = Object.freeze({ ...server.instance, state: "up", generation: 2, port: 2 });
    }
    this.#publish();
  }

  /** Advances the time by one step, and answers what the client has sent until then. */
  async step(): Promise<void> {
    await this.clock.advance(stepMs);
    const due: (() => void)[] = [];
    for (const [connection, { server, generation }] of this.#open) {
      if (connection.state === "closed") this.#open.delete(connection);
      else if (!server.isReachable || generation !== server.instance.generation) due.push(() => connection.fail());
      else if (connection.state === "connecting") due.push(() => connection.ready());
      else for (const call of connection.calls) due.push(() => this.#answer(server, connection, call));
    }
    for (const event of due) event();
  }

  #answer(server: FleetServer, connection: ScriptedConnection, call: OutgoingCall): void {
    if (call.method.name === "rent" && server.instance.generation === 1) return connection.refuse(unknownMethod);
    server.attempts++;
    const nowMs = this.clock.now();
    if (server.busyUntilMs >= nowMs + stepMs) return connection.refuse(overloaded);
    server.busyUntilMs = Math.max(nowMs, server.busyUntilMs) + stepMs / this.capacity;
    connection.answer("done");
  }

  #publish(): void {
    void this.#lists.send({ revision: ++this.#revision, instances: this.servers.map(({ instance }) => instance) });
  }
}
