import { type ClientOptions, createClient, type PipitClient } from "@pipit/client";
import { createServer, type Server, type ServerOptions } from "@pipit/server";
import {
  seededRandom,
  type SimulatedNetwork,
  simulatedNetwork,
  type VirtualClock,
  virtualClock,
} from "@pipit/simulation";
import { createGrpcTransport, type GrpcTransportOptions, type Unpack } from "@pipit/grpc/wire";
import { systemUnpack } from "../../src/rules/system-compression.ts";
import { codecFormats } from "./codec-formats.ts";
import { RawHttp2 } from "./raw-http2.ts";

/** Pipit's clients and servers over gRPC, on a simulated network. */
export interface GrpcWorld {
  readonly clock: VirtualClock;
  readonly network: SimulatedNetwork;
  /** Makes a server that listens, and returns its address. */
  serve(handle: (server: Server) => void, options?: ServerOptions, wire?: GrpcTransportOptions): Promise<string>;
  client(target: string, options?: Omit<ClientOptions, "target">): PipitClient;
  /** Lets time pass until all packed messages are unpacked, which happens in the thread pool, and until the answers have come. */
  settle(): Promise<void>;
  /** Connects as a client that can break all rules. */
  stranger(address: string): Promise<RawHttp2>;
}

export function grpcWorld(pieceBytes?: number | "random"): GrpcWorld {
  const clock = virtualClock();
  const network = simulatedNetwork({
    clock,
    random: seededRandom(5),
    latencyMs: 1,
    ...(pieceBytes === undefined ? {} : { pieceBytes }),
  });
  const random = seededRandom(6);
  const unpacking: Promise<void>[] = [];
  const unpack: Unpack = (encoding, packed, maxBytes, done) =>
    void unpacking.push(
      new Promise((resolve) => {
        systemUnpack(encoding, packed, maxBytes, (result) => {
          done(result);
          resolve();
        });
      }),
    );
  return {
    clock,
    network,
    async serve(handle, options, wire) {
      const server = createServer({ clock, random, onError: () => undefined, ...options });
      handle(server);
      const transport = createGrpcTransport(network.host("server"), codecFormats, { unpack, ...wire });
      const { host, port } = await clock.runUntil(server.listen({ transport }));
      return `${host}:${port}`;
    },
    client: (target, options) =>
      createClient({
        target,
        clock,
        random,
        transport: createGrpcTransport(network.host("client"), codecFormats),
        ...options,
      }),
    async settle() {
      await clock.advance(20);
      while (unpacking.length > 0) {
        await unpacking.shift();
        await clock.advance(20);
      }
    },
    async stranger(address) {
      const { signal } = new AbortController();
      const raw = new RawHttp2(await clock.runUntil(network.host("stranger").connect(address, { signal, clock })));
      raw.hello();
      return raw;
    },
  };
}
