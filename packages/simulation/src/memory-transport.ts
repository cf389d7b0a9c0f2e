import { type ByteStream, type ByteTransport, type Clock, RpcError } from "@pipit/core";
import { eventLoop } from "@pipit/core/internal";
import { PortTable, splitAddress } from "./port-table.ts";
import { seededRandom } from "./seeded-random.ts";
import { SimulatedLink } from "./simulated-link.ts";
import type { Timeline } from "./simulated-wire.ts";
import type { VirtualClock } from "./virtual-clock.ts";

const hostName = "memory";
const firstPort = 1;
const windowBytes = 262_144;
const pieceBytes = 65_536;

/** An in-memory {@link ByteTransport}. */
export interface MemoryTransport extends ByteTransport {
  /** The address that the first listener will get. Available before `listen` is called. */
  readonly address: string;
}

/**
 * Creates in-memory byte streams without latency, for testing a real protocol without sockets. Each delivery is a
 * separate event: on the connecting side's clock if that is a {@link VirtualClock}, otherwise on the real event loop.
 */
export function memoryTransport(): MemoryTransport {
  const ports = new PortTable(hostName, firstPort);
  let linkCount = 0;

  return {
    name: "memory",
    isInProcess: true,
    address: `${hostName}:${firstPort}`,
    connect: (address, { signal, clock }) =>
      new Promise<ByteStream>((resolve, reject) => {
        if (signal.aborted) return reject(signal.reason);
        const abort = (): void => reject(signal.reason);
        signal.addEventListener("abort", abort, { once: true });
        const timeline = timelineOf(clock);
        timeline.at(timeline.now(), () => {
          signal.removeEventListener("abort", abort);
          if (signal.aborted) return;
          const target = splitAddress(address);
          const accept = target?.host === hostName ? ports.acceptAt(target.port) : undefined;
          if (accept === undefined) {
            return reject(new RpcError("unavailable", `Cannot connect to ${address}: connection refused`));
          }
          const link = createLink(++linkCount, timeline, address);
          accept(link.serverStream);
          resolve(link.clientStream);
        });
      }),
    listen: (where, accept) =>
      new Promise((resolve) => {
        if (where.path !== undefined)
          throw new TypeError(`Cannot listen on ${where.path}: the memory transport has no Unix sockets`);
        resolve(ports.listen(where.port ?? 0, accept));
      }),
  };
}

function createLink(id: number, timeline: Timeline, address: string): SimulatedLink {
  return new SimulatedLink({
    id,
    timeline,
    random: seededRandom(id),
    client: alwaysRunning,
    server: alwaysRunning,
    clientPeer: { address: `${hostName}-client:${id}`, secure: true, local: true },
    serverPeer: { address, secure: true, local: true },
    latencyMs: 0,
    jitterMs: 0,
    bytesPerMs: Number.POSITIVE_INFINITY,
    windowBytes,
    pieceBytes,
    copiesWrites: false,
    isCut: () => false,
  });
}

const alwaysRunning = { run: (fn: () => void): void => fn(), isFrozen: (): boolean => false };

/** An event scheduler that uses the real event loop. Its time is always 0, because there is no latency. */
const realTurns: Timeline = { now: () => 0, at: (_atMs, fn) => eventLoop.setImmediate(fn) };

function timelineOf(clock: Clock): Timeline {
  return isVirtual(clock) ? clock : realTurns;
}

function isVirtual(clock: Clock): clock is VirtualClock {
  return "at" in clock && "runUntil" in clock;
}
