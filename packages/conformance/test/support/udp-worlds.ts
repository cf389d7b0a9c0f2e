/* oxlint-disable no-restricted-imports -- the package does not export its transport over simulated sockets */
import { type Clock, RpcError, systemClock } from "@pipit/core";
import { nodeAead } from "@pipit/core/internal";
import { memoryTransport, type VirtualClock, virtualClock } from "@pipit/simulation";
import { createUdpTransport } from "../../../transport-udp/src/create-udp-transport.ts";
import { Keyring } from "../../../transport-udp/src/format/envelope.ts";
import { nodeSockets } from "../../../transport-udp/src/sockets/node-sockets.ts";
import type { DatagramHandler, DatagramSockets } from "../../../transport-udp/src/sockets/sockets.ts";
import { SimulatedSockets } from "../../../transport-udp/test/support/simulated-sockets.ts";
import type { Faults } from "./faulty-streams.ts";
import type { Promised } from "./suite.ts";
import { type MakeWorld, type World, worldFrom } from "./world.ts";

const key = new Uint8Array(32).fill(7);

/** The guarantees that UDP cannot give. The README of the transport lists the same. */
export const notInUdp: readonly Promised[] = [
  "streams",
  "large messages",
  "connections",
  "once",
  "schemas",
  "method limits",
  "room",
];

/** The worlds of the UDP transport: a simulated loopback interface with and without keys, and real sockets. */
export const udpWorlds: Readonly<Record<string, MakeWorld>> = {
  "simulated datagrams": () => simulatedUdp(undefined),
  "simulated datagrams with keys": () => simulatedUdp(new Keyring(nodeAead("udp"), [key])),
  udp: () =>
    udpWorld(nodeSockets, undefined, Date.now, {
      clock: systemClock,
      isVirtual: false,
      run: (promise) => Promise.resolve(promise),
      pass: (ms) => new Promise((resolve) => systemClock.after(ms, resolve)),
    }),
};

/** A world of simulated datagrams. */
export function simulatedUdp(keyring: Keyring | undefined, clock: VirtualClock = virtualClock()): World {
  const sockets = new SimulatedSockets(clock, 7, { minLatencyMs: 1, maxLatencyMs: 1 }).host("127.0.0.1");
  return udpWorld(sockets, keyring, () => Math.floor(clock.now()), {
    clock,
    isVirtual: true,
    run: (promise) => clock.runUntil(promise),
    pass: (ms) => clock.advance(ms),
  });
}

function udpWorld(
  sockets: DatagramSockets,
  keyring: Keyring | undefined,
  wallClock: () => number,
  time: Pick<World, "isVirtual" | "run" | "pass"> & { readonly clock: Clock },
): World {
  const faulty = faultySockets(sockets);
  const settings = { keyring, wallClock, maxDatagramBytes: 65_000, maxCallsInFlight: 128 };
  const transport = () => createUdpTransport(faulty, settings);
  const unused = memoryTransport();
  return { ...worldFrom({ ...time, transport, server: unused, client: unused }), name: "udp", faults: faulty };
}

/** Adds faults to the sockets of clients. A reset is an ICMP error from a router. */
function faultySockets(inner: DatagramSockets): DatagramSockets & Faults {
  const open = new Set<{ address: string; handler: DatagramHandler; isFrozen: boolean }>();
  const refused = new Set<string>();
  const faulty: DatagramSockets & Faults & { connectCount: number } = {
    connectCount: 0,
    passedBytes: { sent: 0, received: 0 },
    bind: (where, handler) => inner.bind(where, handler),
    async connect(address, handler) {
      if (refused.has(address)) throw new RpcError("unavailable", `Cannot connect to ${address}: refused by the test`);
      faulty.connectCount++;
      const state = { address, handler, isFrozen: false };
      const socket = await inner.connect(address, {
        onDatagram: (bytes, from) => state.isFrozen || handler.onDatagram(bytes, from),
        onUnreachable: (error) => state.isFrozen || handler.onUnreachable?.(error),
      });
      open.add(state);
      return { ...socket, send: (bytes) => state.isFrozen || socket.send(bytes) };
    },
    reset(address) {
      for (const state of Array.from(open)) {
        if (address !== undefined && state.address !== address) continue;
        open.delete(state);
        state.handler.onUnreachable?.({ code: "EHOSTUNREACH" });
      }
    },
    freeze() {
      for (const state of open) state.isFrozen = true;
    },
    refuse: (address) => void refused.add(address),
    allow: (address) => void refused.delete(address),
    resetNextAfter() {
      throw new Error("Datagrams are not a byte stream");
    },
  };
  return faulty;
}
