import {
  seededRandom,
  type SimulatedNetwork,
  simulatedNetwork,
  type VirtualClock,
  virtualClock,
} from "@pipit/simulation";
import { bidi, clientStream, type Random, type RpcError, service, struct, u32, unary } from "pipit";
// oxlint-disable-next-line no-restricted-imports -- the package does not export its transport over simulated streams
import { createHttpTransport } from "../../../packages/http/src/http.ts";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";
import { webSocketOver } from "../../../packages/conformance/test/support/web-socket-client.ts";
import type { MakeTransport } from "../../../packages/conformance/test/support/world.ts";
import { RandomChoices } from "../fuzz/support/random-choices.ts";
import type { Scenario, Write } from "./scenario.ts";

/** In a stream of requests, the item's index. In a reply, the number of items that have arrived. */
export interface Item {
  readonly value: number;
}

const Value = struct({ value: u32 });

/** The methods that every protocol carries. */
export const Bank = service("test.Bank", {
  ping: unary(Value, Value),
  charge: unary(Value, Value, { idempotency: "once" }),
  post: unary(Value, Value),
  put: unary(Value, Value, { idempotency: "idempotent" }),
});

export const Files = service("test.Files", {
  upload: clientStream(Value, Value),
  sync: clientStream(Value, Value, { idempotency: "idempotent" }),
  chat: bidi(Value, Value),
});

/** A call, as the application sees it. Its index reaches the server in the metadata `x-call`. */
export interface Call {
  readonly id: number;
  readonly write: Write;
  readonly runs: Run[];
  /** How many of its requests have reached a server's interceptor. */
  requestCount: number;
  result?: { readonly reply: Item | undefined } | { readonly error: RpcError };
}

/** A run of a handler. */
export interface Run {
  readonly server: string;
  /** Whether its writes last. A database undoes those of a `once` handler that has failed. */
  lasts: boolean;
  /** The items of a stream whose loop has ended normally. */
  items?: readonly number[];
}

/** What all parts of one simulation share. */
export class Environment {
  readonly scenario: Scenario;
  readonly clock: VirtualClock = virtualClock();
  readonly random: Random;
  readonly network: SimulatedNetwork;
  readonly transport: MakeTransport;
  readonly calls: Call[] = [];
  /** The events in words, for the report of a failure. */
  readonly lines: string[] = [];
  readonly #choose: RandomChoices;

  constructor(scenario: Scenario) {
    const { protocol, seed } = scenario;
    this.scenario = scenario;
    // Another sequence than the one that drew the scenario.
    this.random = seededRandom(-seed);
    this.#choose = new RandomChoices(this.random);
    this.network = simulatedNetwork({ clock: this.clock, random: this.random, latencyMs: 1 });
    this.transport = protocol === "websocket" ? webSocket : protocols[protocol].transport;
  }

  log(event: string): void {
    this.lines.push(`${this.clock.now().toFixed(0).padStart(6)} ms  ${event}`);
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(ms, resolve));
  }

  /** Waits for less than a round trip, for a part of a handler's time, or for longer than that. */
  pause(): Promise<void> {
    return this.sleep(this.#choose.of([0, 1, 3, 8, 30, 100]));
  }
}

const webSocket: MakeTransport = (streams) => ({
  ...webSocketOver(streams),
  listen: createHttpTransport(streams, { webSocket: true }).listen,
});
