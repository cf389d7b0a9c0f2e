import { type CallOptions, type ClientOptions, type Clock, memoryRegistry, type ServerOptions } from "pipit";
import type { Promised } from "../../../packages/conformance/test/support/suite.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

/** The options that make calls wait. */
export interface Arrangement {
  readonly server?: ServerOptions;
  readonly client?: Partial<ClientOptions>;
  readonly call?: CallOptions;
}

/** A place where calls wait. */
export interface WaitingPlace {
  readonly side: "client" | "server";
  /** What the calls wait for: the end of an earlier call, a server that listens, or `released`. */
  readonly awaits: "a running call" | "the server" | "a function";
  readonly needs?: Promised;
  arrange(released: Promise<void>, world: World): Arrangement;
}

const longMs = 60_000;

/** The waits for memory need large messages, and are in test/stress/memory and test/stress/liveness. */
export const waitingPlaces: Readonly<Record<string, WaitingPlace>> = {
  "the client's concurrency limit": {
    side: "client",
    awaits: "a running call",
    arrange: () => ({ client: { concurrency: { max: 1, maxQueued: 100, maxWaitMs: longMs } } }),
  },
  "a stream of the connection": {
    side: "client",
    awaits: "a running call",
    arrange: () => ({ client: { limits: { maxStreams: 1 } } }),
  },
  "a connection": {
    side: "client",
    awaits: "the server",
    needs: "connections",
    arrange: () => ({ call: { waitForReady: true } }),
  },
  "an endpoint": {
    side: "client",
    awaits: "the server",
    arrange() {
      const registry = memoryRegistry();
      return { server: { registry }, client: { target: { registry } }, call: { waitForReady: true } };
    },
  },
  credentials: {
    side: "client",
    awaits: "a function",
    needs: "metadata",
    arrange: (released) => ({
      client: { credentials: { allowPlaintext: true, metadata: () => released.then(() => ({ token: "secret" })) } },
    }),
  },
  "the server's concurrency limit": {
    side: "server",
    awaits: "a running call",
    arrange: () => ({ server: { maxConcurrentCalls: 1, maxQueueWaitMs: longMs } }),
  },
  "the server's event loop": {
    side: "server",
    awaits: "a running call",
    arrange(released, { clock }) {
      // The first call takes more than a time slice, and the server learns of the iteration's end only at the release.
      let spentMs = 0;
      const busy: Clock = {
        now: () => clock.now() + spentMs,
        soon: (fn) => clock.soon(fn),
        after: (ms, fn, options) =>
          clock.after(ms, ms === 0 && options?.background ? () => void released.then(fn) : fn, options),
      };
      return { server: { clock: busy, observer: { serverCall: () => void (spentMs = 30) } } };
    },
  },
  identify: {
    side: "server",
    awaits: "a function",
    arrange: (released) => ({ server: { identify: () => released.then(() => "user") } }),
  },
  "the first call with their key": {
    side: "server",
    awaits: "a running call",
    needs: "keys",
    arrange: () => ({ call: { idempotencyKey: "one key" } }),
  },
};
