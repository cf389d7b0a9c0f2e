// Searches for hangs. Two clients and a process with two servers run a scenario on a simulated network, in virtual time:
//
// 1. The traffic runs until nothing moves. Every call that nobody holds back has finished, and every cancellation has
//    reached its handler.
// 2. The application releases the rest. Every call has finished, the connections work, and every counter is zero.
//    No call was refused, unless handlers kept more than the limits allow for an unbounded time.
//
// Only public entry points are imported, so that the simulation also runs with earlier releases.
import { mock } from "node:test";
import v8 from "node:v8";
import { seededRandom, type SimulatedHost, simulatedNetwork, type VirtualClock, virtualClock } from "@pipit/simulation";
import { createClient, createServer, type PipitClient, type Server } from "pipit";
import type { ProtocolUnderTest } from "../../../packages/conformance/test/support/suite.ts";
import { isHeldBack, isWithinLimits, type Scenario } from "./scenario.ts";
import { type SimulatedCall, sleep, Traffic } from "./traffic.ts";

/** Traffic has stopped if nothing has moved for this long. It is longer than every stall and every timeout. */
const idleMs = 150_000;
/** Smaller packets are pings and other control frames, which do not count as progress. */
const minProgressBytes = 500;

/** Makes the limits that derive from the heap limit small, and the same in every run. Call it before anything else. */
export function simulateSmallHeap(): void {
  const statistics = { ...v8.getHeapStatistics(), heap_size_limit: 32 * 1024 * 1024, used_heap_size: 0 };
  mock.method(v8, "getHeapStatistics", () => statistics);
}

/**
 * Runs a scenario, and returns what went wrong.
 *
 * @param processCounters reads counters of the process that must be zero without calls
 */
export async function simulate(
  scenario: Scenario,
  protocol: ProtocolUnderTest,
  processCounters: () => Readonly<Record<string, number>> = () => ({}),
): Promise<string[]> {
  await using simulation = new Simulation(scenario, protocol);
  await simulation.start();
  await simulation.runUntilIdle();
  const faults = simulation.faultsWhileHeldBack();
  simulation.release();
  await simulation.runUntilIdle();
  faults.push(...simulation.faultsAtEnd(), ...(await simulation.probe()));
  for (const [name, value] of Object.entries({ ...simulation.counters(), ...processCounters() })) {
    if (value !== 0) faults.push(`${name} is ${value} at the end`);
  }
  return [...new Set(faults)];
}

class Simulation implements AsyncDisposable {
  readonly #scenario: Scenario;
  readonly #protocol: ProtocolUnderTest;
  /** Thrift has no cancellation. HTTP/1.1 closes the connection, which a server notices only while it reads. */
  readonly #seesCancellations: boolean;
  readonly #clock: VirtualClock = virtualClock();
  readonly #traffic: Traffic;
  readonly #hosts: Readonly<Record<"client" | "server", SimulatedHost>>;
  readonly #servers: Server[] = [];
  /** The two clients of the client's process, and the server's client for nested calls. */
  readonly #clients: PipitClient[] = [];
  #lastProgressMs = 0;

  constructor(scenario: Scenario, protocol: ProtocolUnderTest) {
    this.#scenario = scenario;
    this.#protocol = protocol;
    this.#seesCancellations = !protocol.cannot.some(
      (feature) => feature === "cancels" || feature === "cancel messages",
    );
    const onProgress = (): void => void (this.#lastProgressMs = this.#clock.now());
    this.#traffic = new Traffic(scenario.groups, onProgress);
    const network = simulatedNetwork({
      clock: this.#clock,
      random: seededRandom(scenario.seed),
      ...scenario.link,
      onPacket({ type, sizeBytes }) {
        if (type === "data" && sizeBytes >= minProgressBytes) onProgress();
      },
    });
    this.#hosts = { client: network.host("client"), server: network.host("server") };
  }

  async start(): Promise<void> {
    const { client: clientHost, server: serverHost } = this.#hosts;
    const backend = await this.#listen();
    const front = await this.#listen();
    for (const host of [clientHost, clientHost]) this.#connect(host, front.address);
    this.#traffic.serve(front.server, serverHost.clock, this.#connect(serverHost, backend.address));
    for (const call of this.#traffic.calls) {
      const { client, startMs, cancelAfterMs } = call.group;
      clientHost.clock.after(startMs, () => {
        void this.#traffic.make(call, this.#clients[client] as PipitClient, clientHost.clock);
        if (cancelAfterMs !== undefined) clientHost.clock.after(cancelAfterMs, () => call.controller.abort());
      });
    }
    void this.#stall();
  }

  async runUntilIdle(): Promise<void> {
    this.#lastProgressMs = this.#clock.now();
    while (this.#clock.now() < this.#lastProgressMs + idleMs) await this.#clock.run(this.#lastProgressMs + idleMs);
  }

  faultsWhileHeldBack(): string[] {
    const mustFinish = isWithinLimits(this.#scenario);
    return this.#faults(({ group, outcome, controller, handlerSignal }) => {
      if (controller.signal.aborted && this.#seesCancellations && handlerSignal?.aborted === false)
        return "cancellation is lost";
      if (outcome === undefined && mustFinish && !isHeldBack(group.work)) return "hangs";
      return undefined;
    });
  }

  /** Cancels or resumes the calls that the application holds back. Resumes all if the server cannot see cancellations. */
  release(): void {
    for (const { group, controller, resumed } of this.#traffic.calls) {
      if (isHeldBack(group.work) && group.release === "cancel" && this.#seesCancellations) controller.abort();
      else resumed.resolve();
    }
  }

  faultsAtEnd(): string[] {
    const mayBeRejected = !isWithinLimits(this.#scenario);
    return this.#faults(({ outcome, controller, handlerSignal }) => {
      if (outcome === undefined) return "hangs until the end";
      if (handlerSignal?.aborted === false) return controller.signal.aborted ? "cancellation is lost" : "handler hangs";
      if (outcome === "ok" || (outcome.startsWith("cancelled") && controller.signal.aborted)) return undefined;
      if (outcome.startsWith("resource_exhausted") && mayBeRejected) return undefined;
      return `fails with ${outcome.replace(/ \(.*/su, "")}`;
    });
  }

  async probe(): Promise<string[]> {
    const results = await this.#clock.runUntil(
      Promise.allSettled(this.#clients.map((client) => this.#traffic.probe(client))),
    );
    await this.#clock.advance(1000);
    return results.flatMap((result) => (result.status === "rejected" ? [`a small call fails: ${result.reason}`] : []));
  }

  counters(): Record<string, number> {
    const counters: Record<string, number> = {};
    for (const [i, server] of this.#servers.entries()) {
      const { inFlight, queued } = server.stats();
      counters[`server ${i}: inFlight + queued`] = inFlight + queued;
    }
    for (const [i, client] of this.#clients.entries()) {
      const { inFlight, waiting, endpoints } = client.stats();
      counters[`client ${i}: inFlight + waiting`] = inFlight + waiting;
      counters[`client ${i}: openCalls`] = endpoints.reduce((sum, { openCalls }) => sum + openCalls, 0);
    }
    return counters;
  }

  /** Also ends the handlers of a failed run, whose memory would otherwise count against the next scenario. */
  async [Symbol.asyncDispose](): Promise<void> {
    for (const { resumed } of this.#traffic.calls) resumed.resolve();
    await this.#clock.runUntil(
      Promise.all([...this.#clients, ...this.#servers].map((end) => end.close({ graceMs: 0 }))),
    );
    await this.#clock.advance(10_000);
  }

  #faults(faultOf: (call: SimulatedCall) => string | undefined): string[] {
    return this.#traffic.calls.flatMap((call) => {
      const fault = faultOf(call);
      return fault === undefined ? [] : [`${call.group.work.kind}: ${fault}`];
    });
  }

  async #listen(): Promise<{ readonly server: Server; readonly address: string }> {
    const { server: host } = this.#hosts;
    const { seed, limits } = this.#scenario;
    const server = createServer({ clock: host.clock, random: seededRandom(seed), limits, onError: () => undefined });
    this.#servers.push(server);
    this.#traffic.serveBackend(server, host.clock);
    const { port } = await this.#clock.runUntil(server.listen({ transport: this.#protocol.transport(host) }));
    return { server, address: `server:${port}` };
  }

  #connect(host: SimulatedHost, target: string): PipitClient {
    const { connectionWindowBytes, maxUnsentBytes } = this.#scenario.limits;
    const client = createClient({
      target,
      clock: host.clock,
      random: seededRandom(this.#scenario.seed),
      transport: this.#protocol.transport(host),
      limits: { connectionWindowBytes, maxUnsentBytes },
    });
    this.#clients.push(client);
    return client;
  }

  async #stall(): Promise<void> {
    for (const { of, afterMs, durationMs } of this.#scenario.stalls) {
      const hosts = of === "all" ? Object.values(this.#hosts) : [this.#hosts[of]];
      await sleep(this.#clock, afterMs);
      for (const host of hosts) host.freeze();
      await sleep(this.#clock, durationMs);
      for (const host of hosts) host.thaw();
      this.#lastProgressMs = this.#clock.now();
    }
  }
}
