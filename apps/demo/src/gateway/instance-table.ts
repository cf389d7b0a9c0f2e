import type { Snapshot } from "pipit";
import type { ProcessInfo, ProcessStats } from "../contracts/index.ts";
import type { CounterFile } from "./counter-file.ts";
import type { CounterFollower } from "./counter-follower.ts";
import type { Condition, Instance, RegistryState } from "./events.ts";

type RegisteredInstance = Snapshot["instances"][number];

/** Order of the services on the page: the path of a measurement. */
const kinds: readonly string[] = ["stations", "operators", "inspection", "charts", "non-conformance"];

/** What the supervisor, gossip and the process itself say about one process. */
interface Row {
  readonly id: string;
  /** From the supervisor. */
  info?: ProcessInfo | undefined;
  /** From gossip. */
  registered?: RegisteredInstance | undefined;
  /** From the process itself, at its last answer. */
  stats?: ProcessStats | undefined;
  readonly served: CounterFollower;
  readonly failed: CounterFollower;
  readonly called: CounterFollower;
  readonly callsFailed: CounterFollower;
}

/** Rate and latency of the calls that all processes make. */
export interface CallRates {
  readonly callsPerSecond: number;
  readonly p50Ms?: number | undefined;
  readonly p99Ms?: number | undefined;
}

/** Combines what the supervisor, gossip and each process say about the processes. Reads no clock and makes no calls. */
export class InstanceTable {
  readonly #rows = new Map<string, Row>();
  readonly #counters: CounterFile;

  constructor(counters: CounterFile) {
    this.#counters = counters;
  }

  /** Sets the supervisor's list. */
  setProcesses(processes: readonly ProcessInfo[]): void {
    for (const info of processes) this.#row(info.id).info = info;
  }

  /** Sets the instances in the registry. All others are marked as absent. */
  setRegistered(registered: readonly RegisteredInstance[]): void {
    const byId = new Map(registered.map((instance) => [instance.id, instance]));
    for (const id of byId.keys()) this.#row(id);
    for (const row of this.#rows.values()) row.registered = byId.get(row.id);
  }

  /** Sets the statistics of a process. */
  setStats(nowMs: number, stats: ProcessStats): void {
    const row = this.#row(stats.id);
    row.stats = stats;
    row.served.read(nowMs, stats.pid, stats.served.total);
    row.failed.read(nowMs, stats.pid, stats.served.failed);
    row.called.read(nowMs, stats.pid, stats.called.total);
    row.callsFailed.read(nowMs, stats.pid, stats.called.failed);
  }

  /** The processes that can be called: those that are in the registry and were not stopped or crashed. */
  addresses(): readonly { readonly id: string; readonly service: string; readonly address: string }[] {
    return [...this.#rows.values()].flatMap((row) => {
      const address = addressOf(row);
      return address === undefined || isGone(row.info?.state) ? [] : [{ id: row.id, service: kindOf(row), address }];
    });
  }

  /** The process id, which changes with each start. */
  pid(id: string): number {
    return this.#rows.get(id)?.info?.pid ?? 0;
  }

  instances(nowMs: number): readonly Instance[] {
    const rows = [...this.#rows.values()].sort(
      (a, b) =>
        kinds.indexOf(kindOf(a)) - kinds.indexOf(kindOf(b)) || a.id.localeCompare(b.id, "en", { numeric: true }),
    );
    const rates = new Map(rows.map((row) => [row, isGone(row.info?.state) ? 0 : row.served.perSecond(nowMs)]));
    return rows.map((row) => {
      const rate = rates.get(row) ?? 0;
      const peers = rows.filter((other) => kindOf(other) === kindOf(row));
      const all = peers.reduce((sum, peer) => sum + (rates.get(peer) ?? 0), 0);
      const counts = rate > 0 ? row.stats?.served : undefined;
      return {
        id: row.id,
        service: kindOf(row),
        address: addressOf(row) ?? "",
        condition: conditionOf(row),
        seen: row.registered?.state ?? ("gone" satisfies RegistryState),
        callsPerSecond: rate,
        p50Ms: counts?.p50Ms,
        p99Ms: counts?.p99Ms,
        failed: row.failed.total,
        tag: row.info?.tag,
        share: all === 0 ? 0 : rate / all,
      };
    });
  }

  /** Lowest number of calls per second that a service has taken in the last seconds, over all its instances. */
  leastRate(service: string, nowMs: number): number {
    const rows = [...this.#rows.values()].filter((row) => kindOf(row) === service);
    return rows.reduce((sum, { served }) => sum + served.leastPerSecond(nowMs), 0);
  }

  called(nowMs: number): CallRates {
    const rows = [...this.#rows.values()];
    // Latencies are those of the operators' calls, because operators represent people who wait.
    const user = rows.find((row) => kindOf(row) === "operators" && !isGone(row.info?.state))?.stats?.called;
    return {
      callsPerSecond: rows.reduce((sum, { called }) => sum + called.perSecond(nowMs), 0),
      p50Ms: user?.p50Ms,
      p99Ms: user?.p99Ms,
    };
  }

  #row(id: string): Row {
    let row = this.#rows.get(id);
    if (row === undefined) {
      row = {
        id,
        served: this.#counters.follower("served", id),
        failed: this.#counters.follower("servedFailed", id),
        called: this.#counters.follower("calls", id),
        callsFailed: this.#counters.follower("callsFailed", id),
      };
      this.#rows.set(id, row);
    }
    return row;
  }
}

function addressOf({ registered }: Row): string | undefined {
  return registered === undefined ? undefined : `${registered.host}:${registered.port}`;
}

/** `charts` of `charts-2`. */
function kindOf({ id, info }: Row): string {
  return info?.kind ?? id.slice(0, id.lastIndexOf("-"));
}

function isGone(state: ProcessInfo["state"] | undefined): boolean {
  return state === "crashed" || state === "stopped";
}

/** A simulated fault counts only while the process runs. */
function conditionOf({ info, stats, registered }: Row): Condition {
  const state = info?.state ?? "running";
  if (state !== "running" || stats === undefined || (info !== undefined && stats.pid !== info.pid)) return state;
  // The registry lists an instance as draining both while it shuts down and while it is out of rotation.
  if (registered?.state === "draining" && !stats.draining) return "offline";
  switch (stats.fault.type) {
    case "none":
      return stats.draining ? "draining" : "running";
    case "slow":
      return "slow";
    case "failing":
      return "failing";
    default:
      return stats.fault satisfies never;
  }
}
