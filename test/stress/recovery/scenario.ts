import type { MethodName, Protocol } from "./system/protocols.ts";

/** The events by the part of the system that they strike. `events.ts` says what each does. */
export const families = {
  network: [
    "freeze",
    "freezeClient",
    "stall",
    "partition",
    "reset",
    "cleanClose",
    "refuse",
    "slowConnect",
    "slowHandshake",
  ],
  load: [
    "crowd",
    "fillPort",
    "pushback",
    "slowAuthenticate",
    "slowIdentify",
    "slowCredentials",
    "cancel",
    "loseDatabase",
  ],
  lifecycle: ["drain", "close", "restart", "crash", "powerOff", "notServing", "closeClient"],
  registry: ["outage", "lostAnswers", "slowRegistry", "refusedWrites", "expire", "deregister", "breakWatch", "lease"],
} as const;

export type EventKind = (typeof families)[keyof typeof families][number];

/** A step of the system at which an event can strike. `write` is a registry's, and `end` that of an earlier fault. */
export type Moment = "connect" | "accept" | "handler" | "write" | "end";

export interface Event {
  readonly kind: EventKind;
  /** The index of the server that the event strikes. */
  readonly server: number;
  /** Whether an event that strikes connections takes those to the gateway instead. */
  readonly atGateway: boolean;
  /** The pause after the previous event. */
  readonly gapMs: number;
  /** What the event waits for after that pause. `timer` is the time at which one of Pipit's timers is due. */
  readonly on: Moment | "timer" | "nothing";
  readonly offsetMs: number;
  readonly forMs: number;
  /** From 0 to 5. It selects details, such as the grace period of a shutdown. */
  readonly variant: number;
  readonly callsBefore: number;
  readonly callsAfter: number;
}

export const eventDefaults: Omit<Event, "kind"> = {
  server: 0,
  atGateway: false,
  gapMs: 0,
  on: "nothing",
  offsetMs: 0,
  forMs: 6000,
  variant: 0,
  callsBefore: 0,
  callsAfter: 0,
};

/** What an interceptor can do. `system/layers.ts` implements each. */
export const behaviors = [
  "passes",
  "refuses",
  "waits",
  "calls before",
  "calls after",
  "times out",
  "reads ahead",
  "retries",
  "keeps in an outbox",
] as const;

export type Behavior = (typeof behaviors)[number];

type Optional<T> = { readonly [Name in keyof T]?: T[Name] | undefined };

export type DrawnEvent = Pick<Event, "kind"> & Optional<Event>;

/** The system and its traffic. Without options, one native client calls one server. */
export type Options = Optional<{
  protocol: Protocol;
  servers: number;
  registry: "remote" | "gossip";
  emptyProtection: boolean;
  /** Puts the client into a gateway, which a user calls over this protocol. It implies `sharedStore`. */
  gateway: Protocol;
  sharedStore: boolean;
  /** Puts a TCP proxy in front of each server. */
  proxy: boolean;
  latencyMs: number;
  /** Keeps the meters of event loop delay running, which is expensive. */
  meters: boolean;

  // Servers.
  twoServices: boolean;
  /** A restarted server adds its main service 3 s after it listens. */
  lateService: boolean;
  fixedIds: boolean;
  /** With a registry, only the last server is started again after the faults. */
  staysDown: boolean;
  sharedPort: boolean;
  serverStreams: number;
  authenticate: boolean;
  identify: boolean;
  maxConcurrentCalls: number;
  maxQueuedCalls: number;
  maxConnections: number;

  // The client.
  /** Replaces round robin. */
  peakEwma: boolean;
  connectionsPerEndpoint: number;
  eager: boolean;
  idleTimeoutMs: number;
  maxAgeMs: number;
  clientStreams: number;
  concurrency: number;
  hedge: boolean;
  waitForReady: boolean;
  interceptor: boolean;
  credentials: boolean;

  // Calls.
  /** No call precedes the first event. */
  cold: boolean;
  method: MethodName;
  handlerMs: number;
  timeoutMs: number;
  /** The interval of further calls during the events. */
  trickleMs: number;
  keepsSubscriptions: boolean;

  // What the application does around the calls that start during the events.
  /** What each further interceptor does. With `any`, each of its runs draws a behavior. */
  layers: readonly (Behavior | "any")[];
  /** Adds a fallback that makes a call of its own, or times out. */
  fallback: boolean;
  /** Calls that start together are cancelled when one of them fails, and the last one cannot be sent. */
  batches: boolean;
}>;

/** Plain JSON that determines a run. Every option and every detail of an event may be absent, so that it can shrink. */
export interface Scenario {
  readonly seed: number;
  readonly options: Options;
  readonly events: readonly DrawnEvent[];
}
