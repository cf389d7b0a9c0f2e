import type { InstanceState, InstanceView, Lease, Registration, Registry, Snapshot, WatchOptions } from "@pipit/core";
import { messageOf } from "@pipit/core/internal";
import { boundHere } from "../support/bound-here.ts";
import { listenerHere } from "../support/user-function.ts";
import { checkOptions, type OptionNames } from "../support/check-options.ts";
import type { Clock } from "../system/clock.ts";
import { type DnsEndpoint, DnsLookup, type DnsResolver, type DnsRound, parseDnsQuestion } from "./dns-lookup.ts";
import { createInstance } from "../instances/instance.ts";
import { nameIn } from "../instances/service-names.ts";
import { SnapshotHub } from "../instances/snapshot-hub.ts";
import { systemClock } from "../system/system-clock.ts";
import { systemResolver } from "./system-resolver.ts";

/** Shortest time between two look-ups. Resolvers cache for whole seconds, so asking more often would be of no use. */
const minPeriodMs = 1_000;
/**
 * Longest time between two look-ups, even if the TTL is longer: in Kubernetes it is 30 s, and a new pod would have no calls for so long. Envoy
 * asks as often.
 */
const maxPeriodMs = 5_000;
/** Longest time between two look-ups that fail. */
const maxRetryMs = 30_000;
const defaultLookupTimeoutMs = 5_000;
const defaultMaxInstances = 1_000;

/** Events of {@link dnsRegistry}. */
export type DnsEvent =
  /** A question failed, and the last known records are kept. `count` is the number of look-ups in a row that had a failure. */
  | {
      readonly type: "lookupFailed";
      readonly service: string;
      readonly name: string;
      readonly error: unknown;
      readonly count: number;
    }
  /** The first look-up without failures after one or more with failures. */
  | { readonly type: "lookupRecovered"; readonly service: string }
  /** DNS has no address for the name, which may be misspelled. The service is empty. Emitted once, until there is an address. */
  | { readonly type: "noAddress"; readonly service: string; readonly name: string }
  /** There are more addresses than `maxInstances`. The others are left out. */
  | { readonly type: "tooManyInstances"; readonly service: string; readonly found: number; readonly limit: number };

/** Options of {@link dnsRegistry}. */
export interface DnsRegistryOptions {
  /**
   * The DNS name of each service, as an object or a function. For a name that begins with `_`, such as `_grpc._tcp.greeter.example.com`,
   * SRV records are looked up; for `greeter.example.com:50051` A and AAAA records. A short name such as `greeter:50051` is looked up in the
   * search domains of `/etc/resolv.conf`, as in a pod of Kubernetes. Default: the service name is the DNS name.
   */
  readonly names?: Readonly<Record<string, string>> | ((service: string) => string) | undefined;
  /** Asks DNS. Default: the machine's DNS servers, by `node:dns/promises`. The hosts file is not read, so that `localhost` is unknown. */
  readonly resolver?: DnsResolver | undefined;
  /**
   * Receives failed look-ups and names without an address. Must not throw. Default: a name without an address is a process warning, on stderr.
   */
  readonly onEvent?: ((event: DnsEvent) => void) | undefined;
  /** Time for each question, in milliseconds. Default 5,000. */
  readonly lookupTimeoutMs?: number | undefined;
  /** Most addresses of one service. Default 1,000. */
  readonly maxInstances?: number | undefined;
  /** Most open iterators; `watch` refuses further ones. Default 100,000. */
  readonly maxWatchers?: number | undefined;
  /** Default: the process's clock. */
  readonly clock?: Clock | undefined;
}

const dnsOptionNames: OptionNames<DnsRegistryOptions> = {
  names: 1,
  resolver: 1,
  onEvent: 1,
  lookupTimeoutMs: 1,
  maxInstances: 1,
  maxWatchers: 1,
  clock: 1,
};

/**
 * Creates a registry that looks services up in DNS: Kubernetes headless services, Consul's DNS, or any other zone.
 *
 * While a service is watched, it is looked up again after the shortest TTL of the answers, but within 1 to 5 seconds, and when a client reports that a connection broke, but at most once a second. If a look-up fails, the last known addresses stay, `onEvent` gets the failure, and the next try comes after 1 s, then after twice
 * the time of the one before, up to 30 s. If DNS answers that the name does not exist, the service becomes empty only the third time in a
 * row. The first snapshot waits for the first answer.
 *
 * An instance has its address as the id, the host name in `metadata["dns.name"]`, and generation 0. `register` rejects. Of SRV targets those
 * with the lowest priority number are `up`. Those with the next one are `suspect` and the rest `stale`, so that clients use them only while
 * none before them can be reached (RFC 2782).
 *
 * @example
 * const registry = dnsRegistry({ names: { greeter: "greeter.default.svc.cluster.local:50051" } });
 */
export function dnsRegistry(options: DnsRegistryOptions = {}): Registry {
  return new DnsRegistry(options);
}

class DnsRegistry implements Registry {
  readonly #hub: SnapshotHub;
  readonly #pollers = new Map<string, ServicePoller>();
  readonly #settings: Settings;

  constructor(options: DnsRegistryOptions) {
    checkOptions("dnsRegistry", options, dnsOptionNames);
    const names = boundHere(options.names);
    this.#settings = {
      nameOf: (service) => nameIn(names, service),
      resolver: options.resolver ?? systemResolver(),
      inOwnContext: boundHere((run) => run()),
      onEvent: listenerHere(options.onEvent) ?? warnOfName,
      timeoutMs: options.lookupTimeoutMs ?? defaultLookupTimeoutMs,
      maxInstances: options.maxInstances ?? defaultMaxInstances,
      clock: options.clock ?? systemClock,
    };
    this.#hub = new SnapshotHub({
      maxWatchers: options.maxWatchers,
      unpublishedIsEmpty: false,
      assertService: (service) => void questionOf(service, this.#settings),
      onWatched: (service, watched) => (watched ? this.#startPolling(service) : this.#stopPolling(service)),
    });
  }

  async register(registration: Registration): Promise<Lease> {
    throw new Error(`Cannot register "${registration.id}": a DNS registry is read-only`);
  }

  watch(service: string, options?: WatchOptions): AsyncIterable<Snapshot> {
    return this.#hub.watch(service, options);
  }

  list(service: string): Promise<Snapshot> {
    return this.#hub.list(service, (fail) =>
      this.#pollers.get(service)?.afterRound(({ endpoints, failures: [failure] }) => {
        if (endpoints !== undefined) return;
        const name = failure?.name ?? service;
        fail(new Error(`Cannot list service "${service}": looking up "${name}" failed`, { cause: failure?.error }));
      }),
    );
  }

  obstacle(service: string): string | undefined {
    return this.#pollers.get(service)?.obstacle;
  }

  report(instanceId: string): void {
    for (const poller of this.#pollers.values()) poller.report(instanceId);
  }

  async close(): Promise<void> {
    this.#hub.close();
    for (const poller of this.#pollers.values()) poller.stop();
    this.#pollers.clear();
  }

  #startPolling(service: string): void {
    const poller = new ServicePoller(service, this.#settings, (views) => this.#hub.publish(service, views));
    this.#pollers.set(service, poller);
    poller.start();
  }

  #stopPolling(service: string): void {
    this.#pollers.get(service)?.stop();
    this.#pollers.delete(service);
    this.#hub.forget(service);
  }
}

interface Settings {
  readonly nameOf: (service: string) => string;
  readonly resolver: DnsResolver;
  /** Runs what calls the resolver in the async context in which the registry was made. */
  readonly inOwnContext: <T>(run: () => T) => T;
  readonly onEvent: (event: DnsEvent) => void;
  readonly timeoutMs: number;
  readonly maxInstances: number;
  readonly clock: Clock;
}

/** @throws TypeError if the service has no name in DNS, or one that cannot be asked for */
function questionOf(service: string, settings: Settings): ReturnType<typeof parseDnsQuestion> {
  return parseDnsQuestion(settings.nameOf(service));
}

/** Looks up one service periodically, while it is watched. */
class ServicePoller {
  readonly #service: string;
  /** The DNS name, read once: option `names` may throw, which only the caller of `watch` or `list` can catch. */
  readonly #name: string;
  readonly #settings: Settings;
  readonly #publish: (views: InstanceView[]) => void;
  readonly #lookup: DnsLookup;
  readonly #listeners: ((round: DnsRound) => void)[] = [];
  #publishedKey: string | undefined;
  #publishedIds: ReadonlySet<string> = new Set();
  #failedRounds = 0;
  /** When the last look-up began. */
  #startedAtMs = 0;
  /** Why the last look-up gave no address. */
  obstacle: string | undefined;
  /** Whether a connection broke after that. The answer may be older. */
  #isReported = false;
  #cancelTimer: (() => void) | undefined;
  #stopped = false;

  constructor(service: string, settings: Settings, publish: (views: InstanceView[]) => void) {
    this.#service = service;
    this.#settings = settings;
    this.#publish = publish;
    this.#name = settings.nameOf(service);
    this.#lookup = new DnsLookup(parseDnsQuestion(this.#name), settings);
  }

  start(): void {
    void this.#round();
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelTimer?.();
  }

  /** Calls `listener` once, at the end of the current look-up. Starts one if there is none. */
  afterRound(listener: (round: DnsRound) => void): void {
    this.#listeners.push(listener);
    if (this.#cancelTimer !== undefined) void this.#round();
  }

  /** A connection to an instance broke: during a rolling update its address is gone, long before the TTL has passed. */
  report(instanceId: string): void {
    if (this.#isReported || !this.#publishedIds.has(instanceId)) return;
    this.#isReported = true;
    if (this.#cancelTimer === undefined) return; // the look-up that runs is followed by another one
    this.#cancelTimer();
    this.#startTimer(this.#startedAtMs + minPeriodMs - this.#settings.clock.now());
  }

  async #round(): Promise<void> {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#startedAtMs = this.#settings.clock.now();
    this.#isReported = false;
    const round = await this.#settings.inOwnContext(() => this.#lookup.run());
    if (this.#stopped) return;
    this.obstacle = obstacleOf(round, this.#name);
    this.#report(round);
    if (round.endpoints !== undefined) this.#publishEndpoints(round.endpoints);
    for (const listener of this.#listeners.splice(0)) listener(round);
    if (this.#stopped) return;
    this.#startTimer(this.#periodMs(round));
  }

  #startTimer(delayMs: number): void {
    this.#cancelTimer = this.#settings.clock.after(Math.max(0, delayMs), () => void this.#round());
  }

  #periodMs(round: DnsRound): number {
    if (this.#isReported) return minPeriodMs;
    if (this.#failedRounds > 0) return Math.min(minPeriodMs * 2 ** Math.min(this.#failedRounds - 1, 10), maxRetryMs);
    if (round.askSoon) return minPeriodMs;
    return Math.min(Math.max(round.ttlMs ?? maxPeriodMs, minPeriodMs), maxPeriodMs);
  }

  #report(round: DnsRound): void {
    const { onEvent } = this.#settings;
    const service = this.#service;
    if (round.failures.length === 0) {
      if (this.#failedRounds > 0) onEvent({ type: "lookupRecovered", service });
      this.#failedRounds = 0;
      return;
    }
    this.#failedRounds += 1;
    for (const { name, error } of round.failures) {
      onEvent({ type: "lookupFailed", service, name, error, count: this.#failedRounds });
    }
  }

  #publishEndpoints(endpoints: readonly DnsEndpoint[]): void {
    const { maxInstances: limit, onEvent } = this.#settings;
    const published = endpoints.slice(0, limit);
    const key = JSON.stringify(published);
    if (key === this.#publishedKey) return;
    this.#publishedKey = key;
    this.#publishedIds = new Set(published.map(({ id }) => id));
    if (published.length === 0) {
      onEvent({ type: "noAddress", service: this.#service, name: this.#name });
    }
    if (endpoints.length > limit) {
      onEvent({ type: "tooManyInstances", service: this.#service, found: endpoints.length, limit });
    }
    this.#publish(published.map((endpoint) => createView(this.#service, endpoint)));
  }
}

function obstacleOf({ endpoints, failures: [failure] }: DnsRound, name: string): string | undefined {
  if (endpoints !== undefined && endpoints.length > 0) return undefined;
  if (failure === undefined) return `DNS has no address for "${name}"`;
  return `looking up "${failure.name}" failed: ${messageOf(failure.error)}`;
}

/** The states of SRV targets, by rank. Clients turn to the next state only while they cannot reach any instance of those before it. */
const statesByRank: readonly InstanceState[] = ["up", "suspect", "stale"];

function createView(service: string, { id, host, port, weight, name, rank }: DnsEndpoint): InstanceView {
  const instance = createInstance({ id, service, host, port, weight, metadata: { "dns.name": name } }, 0);
  return Object.freeze({ ...instance, state: statesByRank[rank] ?? "stale" });
}

/** The listener of a registry without `onEvent`. With a misspelled name, callers would otherwise only get "No endpoints for …". */
function warnOfName(event: DnsEvent): void {
  if (event.type !== "noAddress") return;
  process.emitWarning(
    `DNS has no address for ${JSON.stringify(event.name)}, where service "${event.service}" is looked up`,
  );
}
