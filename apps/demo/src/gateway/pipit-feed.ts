import { setMaxListeners } from "node:events";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { ActionError } from "@pipit/nodes/page";
import {
  type Client,
  createServer,
  gossipRegistry,
  type GossipRegistry,
  type GossipRegistryOptions,
  type PipitClient,
} from "pipit";
import { udp } from "pipit/transport-udp";
import { Process, Sensors, Stations, type Supervisor } from "../contracts/index.ts";
import { CallCounter } from "../processes/call-counter.ts";
import { connect } from "../processes/connect.ts";
import { countCalled } from "../processes/telemetry.ts";
import type { Action } from "./contract.ts";
import { performAction, describeAction, supervisorOf } from "./act.ts";
import { CounterFile } from "./counter-file.ts";
import type { JournalEntry, LiveEvent } from "./events.ts";
import type { Feed } from "./feed.ts";
import { chartsOfGateway, followCharts, type Follower } from "./follow-charts.ts";
import { followTickets } from "./follow-tickets.ts";
import { InstanceTable } from "./instance-table.ts";
import { JsonFile } from "./json-file.ts";
import { ProcessClients } from "./process-clients.ts";
import { repeat } from "./repeat.ts";
import { SensorTable } from "./sensor-table.ts";
import { memberOf } from "./to-page.ts";
import { advanceTour, beginTour, chooseTarget, idleTour, resumeTour, type TourRun, type TourView } from "./tour.ts";

/** How often the statistics of every process are requested, in milliseconds. */
const pollMs = 250;

/** How often the totals of charts and stations are requested and the traffic is recorded, in milliseconds. */
const sumMs = 1000;

/** Failed calls are logged at most this often, in milliseconds, so that they do not flood the event log. */
const failuresMs = 5000;

export interface PipitFeedOptions {
  /** Gossip addresses of running members, as `host:port`. */
  readonly seeds: NonNullable<GossipRegistryOptions["seeds"]>;
  /** The secret for the instances' admin service. */
  readonly adminToken: string;
  /** Folder in which the counters and the tour outlast a restart of the gateway. */
  readonly dataDir: string;
}

/**
 * The feed of the running system. The gateway is a member of the cluster and a client of every service: everything it
 * shows comes from gossip or from a call, and every action is a call.
 */
export function pipitFeed(options: PipitFeedOptions): Feed {
  return new PipitFeed(options);
}

class PipitFeed implements Feed {
  readonly #registry: GossipRegistry;
  readonly #client: PipitClient;
  readonly #supervisor: Client<typeof Supervisor>;
  readonly #adminToken: string;
  readonly #processClients = new ProcessClients();
  readonly #counters: CounterFile;
  readonly #table: InstanceTable;
  readonly #stopping = new AbortController();
  readonly #pendingRequests = new Set<string>();
  #emit: (event: LiveEvent) => void = () => {};
  #work: Promise<unknown> = Promise.resolve();
  #journalCount = 0;
  /** The gateway's own calls, which are user calls too. */
  readonly #called = new CallCounter();
  #failedBefore = 0;
  #logged: { failed: number; atMs: number };
  #membersBefore = "";
  #tour: TourRun | undefined;
  readonly #tourFile: JsonFile<TourRun>;
  #hasFoundSupervisor = false;

  constructor({ seeds, adminToken, dataDir }: PipitFeedOptions) {
    this.#counters = new CounterFile(join(dataDir, "counters.json"));
    this.#tourFile = new JsonFile(join(dataDir, "tour.json"));
    this.#table = new InstanceTable(this.#counters);
    this.#logged = { failed: this.#counters.total("callsFailed"), atMs: 0 };
    this.#adminToken = adminToken;
    this.#registry = gossipRegistry({
      id: "gateway",
      cluster: "demo",
      seeds,
      onEvent: (event) => {
        if (event.type !== "member" || event.member.id === this.#registry.id) return;
        const { id, state } = event.member;
        if (state !== event.was)
          this.#addToJournal("gossip", state === "left" ? `${id} has left` : `${id} is ${state}`);
      },
    });
    this.#client = connect(this.#registry, countCalled(this.#called, Date.now));
    this.#supervisor = supervisorOf(this.#client);
  }

  start(emit: (event: LiveEvent) => void): void {
    this.#emit = emit;
    const saved = this.#tourFile.read();
    if (saved === undefined) emit({ type: "tour", tour: idleTour });
    else this.#setTour(resumeTour(saved, Date.now()));
    const { signal } = this.#stopping;
    // One listener per watch and per running call: more than ten, Node's limit for its warning about leaks.
    setMaxListeners(100, signal);
    const addToJournal = (text: string): void => this.#addToJournal("service", text);
    const follower: Follower = { client: this.#client, emit, addToJournal, signal };
    this.#work = Promise.all([
      followCharts(follower),
      followTickets(follower),
      this.#receiveReadings(signal),
      this.#watchRegistry(signal),
      this.#watchProcesses(signal),
      repeat(sumMs, signal, () => this.#updateTotals(signal)),
      repeat(sumMs, signal, async () => this.#noteTraffic()),
    ]);
  }

  async perform(action: Action): Promise<void> {
    if (action.type === "playTour") return this.#playTour(action.instance);
    const context = {
      client: this.#client,
      adminToken: this.#adminToken,
      processClient: (id: string) => {
        const found = this.#table.addresses().find((one) => one.id === id);
        return found === undefined ? undefined : this.#processClients.at(found.address);
      },
      conditionOf: (id: string) => this.#table.instances(Date.now()).find((one) => one.id === id)?.condition,
    };
    try {
      await performAction(context, action);
    } catch (error) {
      this.#addToJournal("problem", (error as Error).message);
      throw error;
    }
    this.#addToJournal("you", describeAction(action));
    // The action is done, even if this fails. The next poll then gets the new state.
    await this.#askSupervisor().catch(() => {});
  }

  async close(): Promise<void> {
    this.#stopping.abort();
    await this.#work;
    await Promise.all([this.#client.close(), this.#processClients.close()]);
    await this.#registry.close();
  }

  async #receiveReadings(signal: AbortSignal): Promise<void> {
    const table = new SensorTable();
    const server = createServer({ id: "gateway", registry: this.#registry });
    server.handle(Sensors, { report: (reading) => table.add(Date.now(), reading) });
    await server.listen({ transport: udp() });
    await repeat(pollMs, signal, async () => this.#emit({ type: "sensors", sensors: table.sensors(Date.now()) }));
    await server.close({ graceMs: 0 });
  }

  /** Follows all instances: every process serves `demo.Process`. */
  async #watchRegistry(signal: AbortSignal): Promise<void> {
    for await (const { instances } of this.#registry.watch(Process.name, { signal })) {
      this.#table.setRegistered(instances);
      this.#processClients.keepOnly(new Set(instances.map(({ host, port }) => `${host}:${port}`)));
      this.#emitInstances();
    }
  }

  async #watchProcesses(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      void this.#requestOnce("supervisor", () => this.#askSupervisor());
      for (const { id, address } of this.#table.addresses()) {
        void this.#requestOnce(`stats of ${id}`, async () => {
          const stats = await this.#processClients.at(address).service(Process).stats({}, { signal });
          this.#table.setStats(Date.now(), stats);
        });
      }
      this.#emitInstances();
      await sleep(pollMs, undefined, { signal }).catch(() => {});
    }
  }

  /** Makes a request, unless the last one of the same name is still running: a frozen process gets one request and not a queue of them. */
  async #requestOnce(name: string, request: () => Promise<void>): Promise<void> {
    if (this.#pendingRequests.has(name)) return;
    this.#pendingRequests.add(name);
    // A failure is ignored: the process has ended, or gossip will report it.
    await request().catch(() => {});
    this.#pendingRequests.delete(name);
  }

  async #askSupervisor(): Promise<void> {
    const { processes, canaryPercent } = await this.#supervisor.list({}, { timeoutMs: 2000 });
    this.#table.setProcesses(processes);
    this.#hasFoundSupervisor = true;
    this.#emit({ type: "canary", percent: canaryPercent });
  }

  /** Requests the number of recorded measurements, and how often stations restarted their stream. */
  async #updateTotals(signal: AbortSignal): Promise<void> {
    const { sources } = await chartsOfGateway(this.#client).sources({}, { signal });
    const recorded = sources.reduce((sum, source) => sum + source.recorded, 0);
    const duplicates = sources.reduce((sum, source) => sum + source.duplicates, 0);
    // The charts store these two counts, so they never begin again.
    this.#counters.follower("measurements", "charts").read(Date.now(), 0, recorded);
    this.#counters.follower("duplicates", "charts").read(Date.now(), 0, duplicates);
    for (const { id, service, address } of this.#table.addresses()) {
      const pid = this.#table.pid(id);
      if (service !== "stations" || pid === 0) continue;
      const { stations } = await this.#processClients
        .at(address)
        .service(Stations)
        .progress({}, { signal, timeoutMs: sumMs });
      const resumed = stations.reduce((sum, station) => sum + station.resumed, 0);
      this.#counters.follower("resumed", id).read(Date.now(), pid, resumed);
    }
  }

  #emitInstances(): void {
    const nowMs = Date.now();
    const instances = this.#table.instances(nowMs);
    const counters = this.#counters;
    const own = this.#called.read(nowMs);
    counters.follower("calls", "gateway").read(nowMs, process.pid, own.total);
    counters.follower("callsFailed", "gateway").read(nowMs, process.pid, own.failed);
    // Saved before they are shown, so that the next gateway never shows less.
    counters.save();
    const failed = counters.total("callsFailed");
    this.#emit({ type: "instances", instances });
    this.#emit({
      type: "totals",
      totals: {
        ...this.#table.called(nowMs),
        calls: counters.total("calls"),
        failed,
        measurements: counters.total("measurements"),
        duplicates: counters.total("duplicates"),
        resumed: counters.total("resumed"),
      },
    });
    const members = this.#registry.members().map(memberOf);
    const text = JSON.stringify(members);
    if (text !== this.#membersBefore) this.#emit({ type: "members", members });
    this.#membersBefore = text;
    if (failed > this.#logged.failed && nowMs - this.#logged.atMs >= failuresMs) {
      this.#addToJournal("problem", `${failed - this.#logged.failed} user calls failed`);
      this.#logged = { failed, atMs: nowMs };
    }
    this.#failedBefore = failed;
    // Until the supervisor has answered, a new gateway cannot tell whether the tour's instance runs, and could not restart it.
    if (this.#tour !== undefined && this.#hasFoundSupervisor) {
      this.#setTour(advanceTour(this.#tour, { nowMs, instances, failedCalls: failed }));
    }
  }

  #noteTraffic(): void {
    const atMs = Date.now();
    const rates = this.#table
      .instances(atMs)
      .map(({ id, callsPerSecond }) => [id, Math.round(callsPerSecond)] as const);
    this.#emit({ type: "traffic", sample: { atMs, perSecond: Object.fromEntries(rates) } });
  }

  #playTour(instance: string | undefined): void {
    if (this.#tour?.tour.state === "running") throw new ActionError("A tour is already running");
    const nowMs = Date.now();
    const view: TourView = {
      nowMs,
      instances: this.#table.instances(nowMs),
      failedCalls: this.#failedBefore,
    };
    const target = view.instances.find(({ id }) => id === instance) ?? chooseTarget(view.instances);
    if (target === undefined) throw new ActionError("No service has two healthy instances");
    this.#setTour(beginTour(target, this.#table.leastRate(target.service, nowMs), view));
  }

  #setTour(run: TourRun): void {
    if (run === this.#tour) return;
    this.#tour = { ...run, pendingFault: undefined };
    // Saved before the kill, so that the next gateway knows which instance to restart.
    this.#tourFile.save(this.#tour);
    this.#emit({ type: "tour", tour: run.tour });
    // A refusal is in the journal, and the tour notices by itself that the fault did not happen.
    if (run.pendingFault !== undefined) this.perform(run.pendingFault).catch(() => {});
  }

  #addToJournal(kind: JournalEntry["kind"], text: string): void {
    this.#emit({ type: "journal", entries: [{ id: ++this.#journalCount, atMs: Date.now(), kind, text }] });
  }
}
