import { seededRandom } from "@pipit/simulation";
import { RandomChoices } from "../fuzz/support/random-choices.ts";
import { type DrawnEvent, type EventKind, families, type Options, type Scenario } from "./scenario.ts";

/** Events that should cost no call, if they are short. */
const mildKinds: readonly EventKind[] = [
  "slowConnect",
  "slowAuthenticate",
  "slowIdentify",
  "slowCredentials",
  "slowRegistry",
  "close",
  "restart",
];
const silences: readonly EventKind[] = ["freeze", "stall", "partition"];
const connectFaults: readonly EventKind[] = ["refuse", "slowConnect", "slowHandshake", "slowAuthenticate", "fillPort"];

/** Some faults do nothing until somebody connects or writes, so they are often followed by an event that causes this. */
const triggers: readonly { faults: readonly EventKind[]; causes: readonly EventKind[] }[] = [
  { faults: connectFaults, causes: ["reset", "cleanClose", "closeClient", "restart"] },
  {
    faults: ["outage", "lostAnswers", "slowRegistry", "refusedWrites", "expire", "lease"],
    causes: ["restart", "notServing", "lease", "lease"],
  },
];

class Choices extends RandomChoices {
  /** One of the values with the probability `share`, and otherwise undefined. */
  maybe<const T>(share: number, ...values: T[]): T | undefined {
    return this.chance(share) ? this.of(values) : undefined;
  }
}

/** Draws two to four overlapping events, and a system in which they matter. Every third seed adds application code. */
export function scenarioOf(seed: number): Scenario {
  const choose = new Choices(seededRandom(seed));
  const draw = choose.maybe(0.3, drawMild, drawFailover, drawFailover) ?? drawMixed;
  const { options, events } = draw(choose);
  const application = seed % 3 === 0 ? drawApplication(choose) : {};
  // JSON drops what is undefined, as in a scenario that is replayed.
  return JSON.parse(JSON.stringify({ seed, options: { ...options, ...application }, events })) as Scenario;
}

/** Events of two families. */
function drawMixed(choose: Choices): Omit<Scenario, "seed"> {
  const weighted = [...Object.values(families), families.network, families.lifecycle, families.registry];
  const kinds = [...choose.of(weighted), ...choose.of(weighted)];
  const events = [drawEvent(choose, kinds)];
  for (let left = choose.of([1, 2, 2, 3, 3]); left > 0; left--) {
    const previous = events.at(-1) as DrawnEvent;
    const causes = triggers.find(({ faults }) => faults.includes(previous.kind))?.causes;
    const isTriggered = causes !== undefined && choose.chance(0.6);
    const event = isTriggered ? { ...drawEvent(choose, causes), server: previous.server } : drawEvent(choose, kinds);
    events.push(overlapping(choose, previous, event));
  }
  return { options: drawOptions(choose, events), events };
}

/** Graceful shutdowns and short delays, in which no call may be lost. */
function drawMild(choose: Choices): Omit<Scenario, "seed"> {
  const events = Array.from({ length: choose.of([2, 3, 4]) }, () => ({
    ...drawEvent(choose, mildKinds),
    gapMs: choose.maybe(0.7, 1, 2, 5, 30, 49, 399, 899),
    forMs: choose.of([50, 400, 900]),
    variant: undefined,
  }));
  return { options: drawOptions(choose, events), events };
}

/** A busy server is silent for so long that the client moves its calls, and more events strike that server meanwhile. */
function drawFailover(choose: Choices): Omit<Scenario, "seed"> {
  const silence = {
    ...drawEvent(choose, silences),
    server: undefined,
    forMs: choose.of([3100, 6000, 6000, 12_000]),
    callsAfter: choose.of([3, 6, 12]),
  };
  const others = Array.from({ length: choose.of([1, 1, 2]) }, () => ({
    ...drawEvent(choose, [...families.lifecycle, "cleanClose", "cleanClose", "reset", "crowd", "pushback", "cancel"]),
    server: undefined,
  }));
  const events = [silence, ...others.map((event) => overlapping(choose, silence, event))];
  const options: Options = {
    ...drawOptions(choose, events),
    servers: choose.of([2, 2, 3]),
    method: choose.maybe(0.7, "plain", "once", "once"),
    timeoutMs: choose.maybe(0.5, 30_000),
    clientStreams: choose.maybe(0.4, 1, 2, 3),
    credentials: choose.maybe(0.5, true),
  };
  return { options, events };
}

/** Interceptors and a fallback, or batches. */
function drawApplication(choose: Choices): Options {
  // The calls of a batch wait for one stream, so that the end of each resumes the next.
  if (choose.below(3) === 2) return { batches: true, clientStreams: 1, connectionsPerEndpoint: undefined };
  const length = choose.of([1, 2, 2, 3, 3]);
  return { layers: Array.from({ length }, () => "any"), fallback: choose.maybe(0.5, true) };
}

function drawEvent(choose: Choices, kinds: readonly EventKind[]): DrawnEvent {
  return {
    kind: choose.of(kinds),
    server: choose.maybe(0.2, 1, 2),
    atGateway: choose.maybe(0.3, true),
    gapMs: choose.maybe(0.7, 1, 2, 5, 30, 100, 500, 1000, 2000, 2600, 3000, 5000, 10_000),
    on: choose.maybe(0.45, "timer", "timer", "connect", "accept", "handler", "write", "end"),
    offsetMs: choose.maybe(0.5, -1, 1, 3),
    forMs: choose.of([5, 50, 400, 900, 2200, 3100, 3100, 6000, 6000, 12_000, 22_000, 35_000]),
    variant: choose.maybe(0.7, 1, 2, 3, 4, 5),
    callsBefore: choose.maybe(0.6, 1, 3, 6),
    callsAfter: choose.maybe(0.6, 1, 3, 6),
  };
}

/** Usually moves an event that would miss the previous one to that one's last milliseconds. */
function overlapping(choose: Choices, { forMs = 0 }: DrawnEvent, event: DrawnEvent): DrawnEvent {
  if ((event.gapMs ?? 0) <= forMs || choose.chance(0.3)) return event;
  return { ...event, gapMs: forMs - choose.of([0, 1, 4]) };
}

function drawOptions(choose: Choices, events: readonly DrawnEvent[]): Options {
  const has = (...kinds: EventKind[]): boolean => events.some(({ kind }) => kinds.includes(kind));
  const needsRegistryServer = has("lostAnswers", "slowRegistry", "refusedWrites", "expire", "deregister", "breakWatch");
  const registryShare = has("outage", "lease", "notServing") ? 1 : 0.4;
  return {
    protocol: choose.maybe(0.72, "grpc", "grpc", "http1", "http2", "websocket", "dubbo", "thrift"),
    servers: choose.maybe(0.8, 2, 2, 3),
    registry: needsRegistryServer ? "remote" : choose.maybe(registryShare, choose.chance(0.15) ? "gossip" : "remote"),
    emptyProtection: choose.maybe(0.5, true),
    gateway: choose.maybe(0.08, "native", "grpc", "http1", "http2", "websocket"),
    sharedStore: choose.maybe(has("loseDatabase") ? 1 : 0.15, true),
    proxy: choose.maybe(0.25, true),
    latencyMs: choose.maybe(0.3, 20),
    meters: choose.maybe(0.03, true),

    twoServices: choose.maybe(0.3, true),
    lateService: choose.maybe(0.25, true),
    fixedIds: choose.maybe(0.5, true),
    staysDown: choose.maybe(0.4, true),
    sharedPort: choose.maybe(0.25, true),
    serverStreams: choose.maybe(0.15, 1, 3),
    authenticate: choose.maybe(has("slowAuthenticate") ? 1 : 0.4, true),
    identify: choose.maybe(has("slowIdentify") ? 1 : 0.15, true),
    maxConcurrentCalls: choose.maybe(has("crowd") ? 1 : 0.4, 1, 1, 2, 4),
    maxQueuedCalls: choose.maybe(0.5, 0, 2),
    maxConnections: choose.maybe(has("fillPort") ? 1 : 0.1, 6),

    peakEwma: choose.maybe(0.3, true),
    connectionsPerEndpoint: choose.maybe(0.3, 2, 3),
    eager: choose.maybe(0.15, true),
    idleTimeoutMs: choose.maybe(0.15, 1000, 3000),
    maxAgeMs: choose.maybe(0.15, 2000, 5000),
    clientStreams: choose.maybe(0.15, 1, 3),
    concurrency: choose.maybe(0.15, 2, 4),
    hedge: choose.maybe(0.2, true),
    waitForReady: choose.maybe(0.15, true),
    interceptor: choose.maybe(0.15, true),
    credentials: choose.maybe(has("slowCredentials") ? 1 : 0.15, true),

    cold: choose.maybe(has(...connectFaults) ? 0.6 : 0.2, true),
    method: has("loseDatabase")
      ? "once"
      : choose.maybe(0.5, "plain", "safe", "once", "once", "tell", "list", "follow", "upload"),
    handlerMs: choose.maybe(0.5, 0, 30, 700, 7000),
    timeoutMs: choose.maybe(0.5, 300, 3000, 30_000, 30_000),
    trickleMs: choose.maybe(0.4, 300, 1100),
    keepsSubscriptions: choose.maybe(0.4, true),
  };
}
