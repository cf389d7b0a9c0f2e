import { createGrpcTransport } from "@pipit/grpc/wire";
import {
  type ClientOptions,
  createClient,
  createServer,
  type Implementation,
  type PipitClient,
  type Server,
  type ServerOptions,
  type Service,
} from "pipit";
import {
  createTransport,
  fakeClock,
  seededRandom,
  type SimulatedNetwork,
  simulatedNetwork,
  type VirtualClock,
} from "pipit/testing";
import { grpcFormats } from "../../../packages/conformance/test/support/grpc-formats.ts";
import type { MakeTransport } from "../../../packages/conformance/test/support/world.ts";
import type { Observations, Program } from "./program.ts";

export const roundTripMs = 20;

/** Servers and clients on a simulated network, in virtual time, with seeded randomness. */
export class Simulation {
  readonly clock: VirtualClock = fakeClock();
  readonly network: SimulatedNetwork = simulatedNetwork({
    clock: this.clock,
    latencyMs: roundTripMs / 2,
    windowBytes: 64e6,
    pieceBytes: 1e6,
  });
  readonly #transport: MakeTransport;
  readonly #opened: (Server | PipitClient)[] = [];

  constructor(transport: MakeTransport) {
    this.#transport = transport;
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }

  /** Starts a server on the host with this name. */
  async serve<S extends Service>(
    host: string,
    contract: S,
    handlers: Implementation<S>,
    options?: ServerOptions,
  ): Promise<Server> {
    const server = createServer({ ...this.#environment(), onError() {}, ...options }).handle(contract, handlers);
    this.#opened.push(server);
    await server.listen({ port: 1, transport: this.#transport(this.network.host(host)) });
    return server;
  }

  /** Creates a client of the servers on these hosts. Its own host is `client`. */
  connect(hosts: readonly string[], options?: Omit<ClientOptions, "target">): PipitClient {
    const target = hosts.map((host) => `${host}:1`);
    const transport = this.#transport(this.network.host("client"));
    const client = createClient({ ...this.#environment(), target, transport, ...options });
    this.#opened.push(client);
    return client;
  }

  /** Resolves with the number of round trips that `work` takes. */
  async roundTrips(work: () => Promise<unknown>): Promise<number> {
    const startMs = this.clock.now();
    await work();
    return Math.round((this.clock.now() - startMs) / roundTripMs);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.network.heal();
    await this.clock.runUntil(Promise.all(this.#opened.map((each) => each.close({ graceMs: 0 }))));
    // The memory budgets belong to the process, so handlers must end before the next program starts.
    await this.clock.advance(60_000);
  }

  #environment(): Pick<ServerOptions, "clock" | "random"> {
    return { clock: this.clock, random: seededRandom(this.#opened.length + 1) };
  }
}

type Observe = (simulation: Simulation) => Promise<Observations>;

/** One variant of a program in virtual time. */
export function simulatedOver(transport: MakeTransport, observe: Observe): () => Promise<Observations> {
  return async () => {
    await using simulation = new Simulation(transport);
    return await simulation.clock.runUntil(observe(simulation));
  };
}

/** A program in virtual time, over the native protocol and over gRPC. */
export function simulated(observe: Observe): Program {
  return {
    native: simulatedOver(createTransport, observe),
    gRPC: simulatedOver((streams) => createGrpcTransport(streams, grpcFormats), observe),
  };
}
