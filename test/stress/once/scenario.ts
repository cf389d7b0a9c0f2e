import { seededRandom } from "@pipit/simulation";
import { RandomChoices } from "../fuzz/support/random-choices.ts";
import type { Release } from "./contract.ts";
import type { Protocol } from "./transports.ts";

/** How long both stores must remember a key. This is the default of the store in memory. */
export const ttlMs = 600_000;

/** Everything that a seed decides, as plain data. */
export interface Scenario {
  readonly seed: number;
  readonly system: System;
  readonly orders: readonly Order[];
  readonly faults: readonly Fault[];
  /** When the users with their own keys submit their carts once more: shortly before or after those expire. */
  readonly returnMs: number | undefined;
}

/** The release of Pipit that a process runs. */
export type Version = "earlier" | "today";

interface System {
  /** The servers, and then the gateways. Each tier calls the one before it, and the users call the last. */
  readonly tiers: readonly Tier[];
  /** Whether a restarted process keeps its id, as in a StatefulSet. */
  readonly hasFixedIds: boolean;
  readonly store: "memory" | "database";
  /** The option `retry.sharedReplyStore` of the users' clients. */
  readonly sharedReplyStore: boolean;
  /** Whether all clients have the option `hedge`. */
  readonly hedges: boolean;
  readonly limits: { readonly maxConcurrentCalls: number; readonly maxQueuedCalls: number };
  readonly latencyMs: number;
  /** For each host, what its first process runs, and what later ones run if that differs. Default: today's release. */
  readonly versions?: Readonly<Record<string, readonly Version[]>>;
}

/** Hosts that run the same program. */
export interface Tier {
  readonly hosts: readonly string[];
  readonly protocol: Protocol;
}

/** A purchase that its user wants once, however many calls that takes. */
export interface Order {
  readonly user: string;
  readonly cart: string;
  readonly method: "buy" | "rent";
  /** Two users at one address send equal requests. */
  readonly address: string;
  /** Whether the calls after the first have another quantity. */
  readonly changesRequest: boolean;
  /** Default: today's release. */
  readonly version?: Version;
  readonly client: "createClient" | "createFetchClient";
  readonly caller: "single call" | "retry loop" | "double click" | "mutation";
  readonly hasOwnKey: boolean;
  readonly interceptor: "none" | "retrying" | "hedging";
  readonly startMs: number;
  /** The pause before each repetition. */
  readonly pauseMs: number;
  readonly timeoutMs: number;
  /** When the user cancels the first call. */
  readonly cancelAfterMs: number | undefined;
  readonly handlerMs: number;
  readonly handlerChecksSignal: boolean;
  /** How the handler's first run ends. Later runs succeed, so a forgotten error shows. */
  readonly firstRun: "succeeds" | "sold out" | "unavailable";
}

type Purchase = Pick<Order, "user" | "cart" | "method">;

export const moments = ["call", "handler", "before commit", "after commit"] as const;

/** A step of a call. Faults are tied to steps, because a random time would rarely hit the gap between two. */
export type Moment = (typeof moments)[number];

export type Mishap =
  | { readonly kind: "reset" | "lost requests" | "lost replies" | "lost database" | "full queue" }
  | { readonly kind: "crash" | "power failure"; readonly downMs: number }
  | { readonly kind: "shutdown"; readonly graceMs: number; readonly downMs: number }
  | { readonly kind: "deployment"; readonly graceMs: number; readonly release: Release };

export interface Fault {
  readonly moment: Moment;
  /** Which occurrence of the moment triggers the fault, from 1. */
  readonly occurrence: number;
  readonly delayMs: number;
  /** The victim. If it is a server, the one that has reached the moment takes its place. */
  readonly host: string;
  readonly mishap: Mishap;
}

/** Draws a system that is configured as the manual demands, with its callers and faults. */
export function scenarioOf(seed: number): Scenario {
  const choose = new RandomChoices(seededRandom(seed));
  const system = systemOf(choose);
  const first = { cart: "cart-1", method: "buy" } as const;
  const second = choose.of([
    { ...first, cart: "cart-2" },
    { ...first, method: "rent" },
  ] as const);
  const carts = choose.chance(0.15) ? [first, second] : [first];
  const orders = carts.flatMap((cart) => ["ada", "bob"].map((user) => orderOf(choose, system, { user, ...cart })));
  const faults = Array.from({ length: 1 + choose.below(5) }, () => faultOf(choose, system));
  const returnMs = choose.chance(0.05) ? ttlMs + choose.of([-1000, 1000]) : undefined;
  return { seed, system, orders, faults, returnMs };
}

function systemOf(choose: RandomChoices): System {
  const store = choose.of(["memory", "database"] as const);
  const servers = numbered("server", 1 + choose.below(3));
  // `forward` needs a shared store. Two gateways stand side by side, or one behind the other.
  const layouts = [[], [], [["gateway-1"]], [["gateway-1", "gateway-2"]], [["gateway-1"], ["gateway-2"]]];
  const gateways = store === "database" ? choose.of(layouts) : [];
  const protocols = ["native", "native", "native", "grpc", "triple", "dubbo", "http1", "http2", "websocket"] as const;
  return {
    tiers: [servers, ...gateways].map((hosts) => ({ hosts, protocol: choose.of(protocols) })),
    hasFixedIds: choose.chance(0.5),
    store,
    sharedReplyStore: store === "database" && choose.chance(0.7),
    hedges: choose.chance(0.3),
    limits: { maxConcurrentCalls: choose.of([1, 4, 4]), maxQueuedCalls: choose.of([0, 2, 2]) },
    latencyMs: choose.of([1, 1, 10]),
  };
}

function orderOf(choose: RandomChoices, { tiers }: System, purchase: Purchase): Order {
  const usesFetch = ["http1", "http2", "websocket"].includes((tiers.at(-1) as Tier).protocol) && choose.chance(0.3);
  const caller = choose.of([
    "single call",
    "single call",
    "retry loop",
    "double click",
    "mutation",
    "mutation",
  ] as const);
  // Without a key, two calls are two orders.
  const hasOwnKey = caller === "retry loop" || caller === "double click" || choose.chance(0.25);
  const interceptor = usesFetch
    ? "none"
    : choose.of(["none", "none", "none", "retrying", "retrying", "hedging"] as const);
  // An automatic key must also outlast the errors of earlier attempts.
  const fails = choose.chance(interceptor === "retrying" && !hasOwnKey ? 0.5 : 0.1);
  return {
    ...purchase,
    address: choose.of(["home", "office"]),
    changesRequest: choose.chance(0.1),
    client: usesFetch ? "createFetchClient" : "createClient",
    caller,
    hasOwnKey,
    interceptor,
    startMs: choose.of([0, 0, 30, 300]),
    pauseMs: choose.of([0, 20, 200, 1500]),
    // The longest timeout outlasts the detection of a silent peer.
    timeoutMs: choose.of([80, 1000, 3000, 3000, 20_000]),
    cancelAfterMs: choose.chance(0.15) ? choose.of([0, 4, 50]) : undefined,
    handlerMs: choose.of([0, 10, 100, 400]),
    handlerChecksSignal: choose.chance(0.5),
    firstRun: fails ? "unavailable" : choose.chance(0.1) ? "sold out" : "succeeds",
  };
}

function faultOf(choose: RandomChoices, { tiers }: System): Fault {
  const downMs = choose.of([1, 1, 50, 2000]);
  const graceMs = choose.of([0, 50, 1000, 1000]);
  return {
    moment: choose.of(moments),
    occurrence: choose.of([1, 1, 2, 2, 3]),
    delayMs: choose.of([0, 0, 0, 2, 30]),
    host: choose.of(choose.of(tiers).hosts),
    mishap: choose.of<Mishap>([
      { kind: "reset" },
      { kind: "reset" },
      { kind: choose.of(["lost requests", "lost replies"] as const) },
      { kind: choose.of(["lost database", "full queue"] as const) },
      { kind: choose.of(["crash", "crash", "power failure"] as const), downMs },
      { kind: "shutdown", graceMs, downMs },
      { kind: "deployment", graceMs, release: choose.of(["reordered fields", "added field", "original"] as const) },
    ]),
  };
}

function numbered(name: string, length: number): string[] {
  return Array.from({ length }, (_, index) => `${name}-${index + 1}`);
}
