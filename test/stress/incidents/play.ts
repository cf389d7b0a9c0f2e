import { seededRandom } from "@pipit/simulation";
import type { Call, Platform, Process } from "./platform.ts";
import { callsPerUser, type Incident, type Scenario, type Service, times } from "./scenario.ts";

/** Users arrive for this long before the incidents, so that clients have connections and know latencies. */
const warmUpMs = 3_000;

/** What the users and services of a scenario saw. Times count from the start of the incidents. */
export interface Report {
  /** The percentage that was served of the users who arrived in a period, optionally `withinMs` of arriving. */
  served(fromMs: number, untilMs: number, withinMs?: number): number;
  /** The calls that reached a service's handlers, as a multiple of those that its users needed. */
  load(service: string): number;
  /** For each client of a service, how many of its calls reached each instance in a period. */
  spread(service: string, fromMs: number, untilMs: number): number[][];
}

interface User {
  readonly atMs: number;
  /** Infinity if the user was not served. */
  readonly waitedMs: number;
}

interface Instance {
  readonly service: string;
  readonly index: number;
  /** The calls that reached the handler since time 0. */
  readonly calls: { readonly atMs: number; readonly caller: string }[];
  port: number;
  process?: Process;
}

/** Starts the services of a scenario, sends its users, and stops the services. */
export function play(scenario: Scenario, platform: Platform, seed: number): Promise<Report> {
  return platform.run(new Run(scenario, platform, seed).toEnd());
}

class Run {
  readonly #scenario: Scenario;
  readonly #platform: Platform;
  readonly #random: () => number;
  /** A generator of its own, so that all variants of a scenario have the same users. */
  readonly #arrivals: () => number;
  readonly #instances: readonly Instance[];
  #startMs = Infinity;

  constructor(scenario: Scenario, platform: Platform, seed: number) {
    this.#scenario = scenario;
    this.#platform = platform;
    this.#random = uniform(2 * seed);
    this.#arrivals = uniform(2 * seed + 1);
    this.#instances = Object.entries(scenario.services).flatMap(([service, { instances }]) =>
      times(instances, (index) => ({ service, index, calls: [], port: 0 })),
    );
  }

  async toEnd(): Promise<Report> {
    const { services, incidents, subscriptions = 0 } = this.#scenario;
    for (const instance of [...this.#instances].reverse()) await this.#start(instance);
    const gateway = this.#platform.spawn("gateway");
    const visit = this.#connect(gateway, Object.keys(services)[0] as string);
    this.#startMs = this.#platform.now() + warmUpMs;
    void times(subscriptions, () => this.#staySubscribed(visit));
    const [users] = await Promise.all([this.#sendUsers(visit), ...incidents.map((one) => this.#stage(one, visit))]);
    for (const { process } of [{ process: gateway }, ...this.#instances]) await process?.kill();
    return {
      served(fromMs, untilMs, withinMs = Infinity) {
        const arrived = users.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs);
        return (100 * arrived.filter(({ waitedMs }) => waitedMs < withinMs).length) / arrived.length;
      },
      load: (service) => {
        const needed = users.filter(({ atMs }) => atMs >= 0).length * (callsPerUser(services).get(service) ?? 0);
        return this.#instancesOf(service).reduce((sum, { calls }) => sum + calls.length, 0) / needed;
      },
      spread: (service, fromMs, untilMs) => {
        const callers = this.#instancesOf(service).map(({ calls }) =>
          calls.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs).map(({ caller }) => caller),
        );
        return [...new Set(callers.flat())].map((client) =>
          callers.map((all) => all.filter((one) => one === client).length),
        );
      },
    };
  }

  async #staySubscribed({ subscribe }: Call): Promise<void> {
    if (subscribe === undefined) throw new Error("This platform has no subscriptions");
    while (this.#platform.now() < this.#startMs + this.#scenario.endMs) {
      await succeeds(subscribe());
      await this.#platform.sleep(1_000);
    }
  }

  #optionsOfUser(): Parameters<Call>[1] {
    const { patienceMs } = this.#scenario;
    if (patienceMs === undefined) return undefined;
    const patience = new AbortController();
    void this.#platform.sleep(patienceMs).then(() => patience.abort());
    return { timeoutMs: Infinity, signal: patience.signal };
  }

  async #sendUsers(visit: Call): Promise<User[]> {
    const { endMs, usersPerSecond } = this.#scenario;
    const send = async (atMs: number): Promise<User> => {
      const isServed = await succeeds(visit("user", this.#optionsOfUser()));
      return { atMs, waitedMs: isServed ? this.#platform.now() - this.#startMs - atMs : Infinity };
    };
    const users = [];
    for (let atMs = -warmUpMs; atMs < endMs;) {
      await this.#sleepUntil(atMs);
      users.push(send(atMs));
      const factor = this.#activeAt(atMs).find((incident) => incident.kind === "spike")?.factor ?? 1;
      atMs += (2_000 * this.#arrivals()) / (usersPerSecond * factor);
    }
    return Promise.all(users);
  }

  /** Causes the incidents that do not happen inside a handler. */
  async #stage(incident: Incident, visit: Call): Promise<void> {
    await this.#sleepUntil(0);
    const affected = this.#instances.filter((instance) => affects(incident, instance));
    if (incident.kind === "tenant") {
      for (let atMs = 0; atMs < incident.forMs; atMs += incident.everyMs) {
        await this.#sleepUntil(atMs);
        void times(incident.burst, () => succeeds(visit("tenant")));
      }
    } else if (incident.kind === "stopped") {
      await Promise.all(affected.map(async ({ process }) => process?.kill()));
      const { forMs, staggerMs = 0 } = incident;
      await this.#sleepUntil(forMs - staggerMs);
      for (const instance of affected) {
        if (staggerMs > 0 && instance.index > 0) await this.#platform.sleep(staggerMs / (affected.length - 1));
        await this.#start(instance);
      }
    } else if (incident.kind === "frozen") {
      const thaws = affected.map(({ process }) => (process as Required<Process>).freeze());
      await this.#sleepUntil(incident.forMs);
      for (const thaw of thaws) thaw();
    }
  }

  async #start(instance: Instance): Promise<void> {
    const { slots = Infinity, workMs, calls = [] } = this.#scenario.services[instance.service] as Service;
    const name = `${instance.service}-${instance.index}`;
    const process = (instance.process = this.#platform.spawn(name));
    const nested = calls.flatMap(({ service, fanOut = 1, optional }) => {
      const call = this.#connect(process, service);
      return times(fanOut, (): Call => (optional === undefined ? call : (user) => succeeds(call(user, optional))));
    });
    const inPool = createPool(slots);
    instance.port = await process.listen(async (user) => {
      await this.#injectFaults(instance, user);
      await Promise.all(nested.map((call) => call(name)));
      await inPool(() => this.#platform.sleep(workMs * (0.5 + this.#random())));
    }, instance.port);
  }

  async #injectFaults(instance: Instance, user: string): Promise<void> {
    const nowMs = this.#platform.now() - this.#startMs;
    if (nowMs >= 0) instance.calls.push({ atMs: nowMs, caller: user });
    for (const incident of this.#activeAt(nowMs)) {
      if (incident.kind === "tenant" && user === "tenant") throw this.#platform.error(incident.code);
      if (!affects(incident, instance)) continue;
      if (incident.kind === "errors" && this.#random() < incident.chance) throw this.#platform.error(incident.code);
      if (incident.kind === "hanging") await this.#sleepUntil(incident.forMs);
    }
  }

  #connect(from: Process, to: string): Call {
    return from.connect(this.#instancesOf(to).map(({ process, port }) => `${process?.host}:${port}`));
  }

  #instancesOf(name: string): Instance[] {
    return this.#instances.filter(({ service }) => service === name);
  }

  #activeAt(atMs: number): Incident[] {
    return this.#scenario.incidents.filter(({ forMs }) => atMs >= 0 && atMs < forMs);
  }

  #sleepUntil(atMs: number): Promise<void> {
    return this.#platform.sleep(Math.max(0, this.#startMs + atMs - this.#platform.now()));
  }
}

function affects(incident: Incident, { service, index }: Instance): boolean {
  return "service" in incident && incident.service === service && index < incident.instances;
}

function succeeds(call: Promise<unknown>): Promise<boolean> {
  return call.then(
    () => true,
    () => false,
  );
}

function createPool(slots: number): (task: () => Promise<void>) => Promise<void> {
  const waiting: (() => void)[] = [];
  let free = slots;
  return async (task) => {
    if (free-- <= 0) await new Promise<void>((resolve) => waiting.push(resolve));
    await task();
    free++;
    waiting.shift()?.();
  };
}

/** Returns a seeded generator of numbers from 0 to below 1. */
export function uniform(seed: number): () => number {
  const random = seededRandom(seed);
  return () => random.u32() / 2 ** 32;
}
