import { setTimeout as sleep } from "node:timers/promises";
import { chartsOf } from "../processes/connect.ts";
import type { System } from "../supervisor/start-system.ts";
import type { InstanceWatch } from "./instance-watch.ts";
import type { StatsCollector } from "./stats-collector.ts";

/** The result of a fault. Times are in milliseconds from its beginning; undefined means never. */
export interface FaultOutcome {
  readonly fault: string;
  readonly instance: string;
  /** Until this process no longer treats it as a healthy instance. */
  readonly detectedMs: number | undefined;
  /** Until a new measurement of every characteristic has been recorded. */
  readonly recoveredMs: number | undefined;
}

/** Options of {@link playFaults}. */
export interface FaultScriptOptions {
  readonly system: System;
  readonly watch: InstanceWatch;
  readonly collector: StatsCollector;
  /** Length of the whole script. */
  readonly totalMs: number;
  readonly signal: AbortSignal;
  readonly note: (line: string) => void;
  /** Called when every characteristic is being recorded. The script takes `totalMs` from there. */
  readonly onBegin: () => void;
}

/** After this time a fault counts as not detected, or not recovered from. */
const longestMs = 15_000;
/** Interval of the checks, and so the precision of the times. */
const pollMs = 50;
/** Delay of a slow instance: not a crash, but noticeable. */
const slowMs = 400;

/**
 * Kills, freezes and slows down one instance each, one after the other, and measures how long the system takes to detect it and to recover.
 * Ends each fault before the next one.
 */
export async function playFaults(options: FaultScriptOptions): Promise<FaultOutcome[]> {
  const { system, watch, collector, totalMs, signal, note, onBegin } = options;
  const { supervisor, client } = system;
  const charts = chartsOf(client);
  const outcomes: FaultOutcome[] = [];

  // Waits until all charts get measurements, so that a fault has something to interrupt.
  while (!signal.aborted && (await charts.list({}, { signal })).charts.some(({ owner }) => owner === "")) {
    await sleep(pollMs);
  }
  const startedMs = performance.now();
  onBegin();
  await waitForShare(0.1);
  const owner = await busiestOwner();
  await runFault(
    "kill -9",
    owner,
    () => supervisor.kill(owner),
    (seen) => seen === undefined || seen.state !== "up",
  );
  await waitForShare(0.3);
  if (!signal.aborted) await supervisor.revive(owner);
  if (!signal.aborted) note(`${owner} is revived`);

  await waitForShare(0.4);
  await runFault(
    "freeze",
    "inspection-1",
    () => supervisor.freeze("inspection-1"),
    (seen) => seen?.state !== "up",
  );
  await waitForShare(0.65);
  if (!signal.aborted) supervisor.thaw("inspection-1");
  if (!signal.aborted) note("inspection-1 is thawed");

  await waitForShare(0.75);
  await slowDown("inspection-2");
  await waitForShare(1);
  return outcomes;

  async function runFault(
    fault: string,
    instance: string,
    begin: () => unknown,
    isDetected: Parameters<InstanceWatch["until"]>[1],
  ): Promise<void> {
    if (signal.aborted) return;
    const before = await recorded();
    const atMs = performance.now();
    begin();
    note(`${instance}: ${fault}`);
    const [detectedMs, recoveredMs] = await Promise.all([
      watch.until(instance, isDetected, longestMs).then((seen) => (seen ? performance.now() - atMs : undefined)),
      recoveredAfter(before, atMs),
    ]);
    outcomes.push({ fault, instance, detectedMs, recoveredMs });
  }

  /** A slow instance stays `up` in the registry. The balancer has to notice it. */
  async function slowDown(instance: string): Promise<void> {
    if (signal.aborted) return;
    const before = await recorded();
    const atMs = performance.now();
    await collector.at(instance)?.inject({ fault: { type: "slow", value: { delayMs: slowMs } } });
    note(`${instance}: slow, ${slowMs} ms`);
    const [detectedMs, recoveredMs] = await Promise.all([avoidedAfter(instance, atMs), recoveredAfter(before, atMs)]);
    outcomes.push({ fault: `slow, ${slowMs} ms`, instance, detectedMs, recoveredMs });
    await waitForShare(0.95);
    await collector.at(instance)?.inject({ fault: { type: "none", value: {} } });
  }

  /** Time until an instance gets less than half of the average calls of the others. */
  async function avoidedAfter(instance: string, atMs: number): Promise<number | undefined> {
    const siblings = supervisor.list().filter(({ kind, state }) => kind === "inspection" && state === "running");
    const totals = async (): Promise<Map<string, number>> => {
      await collector.refresh();
      return new Map(collector.all.map(({ id, served }) => [id, served.total]));
    };
    let before = await totals();
    while (performance.now() - atMs < longestMs && !signal.aborted) {
      await sleep(5 * pollMs);
      const now = await totals();
      const added = (id: string): number => (now.get(id) ?? 0) - (before.get(id) ?? 0);
      const others = siblings.filter(({ id }) => id !== instance).map(({ id }) => added(id));
      const mean = others.reduce((sum, count) => sum + count, 0) / others.length;
      if (added(instance) < mean / 2) return performance.now() - atMs;
      before = now;
    }
    return undefined;
  }

  async function recoveredAfter(before: ReadonlyMap<string, number>, atMs: number): Promise<number | undefined> {
    while (performance.now() - atMs < longestMs && !signal.aborted) {
      await sleep(pollMs);
      const now = await recorded();
      if ([...now].every(([name, count]) => count > (before.get(name) ?? 0))) return performance.now() - atMs;
    }
    return undefined;
  }

  /** Number of recorded measurements, by characteristic. */
  async function recorded(): Promise<Map<string, number>> {
    const { sources } = await charts.sources({}, { signal });
    const counts = new Map<string, number>();
    for (const { characteristic, recorded } of sources) {
      counts.set(characteristic, (counts.get(characteristic) ?? 0) + recorded);
    }
    return counts;
  }

  /** The instance that owns the most characteristics. */
  async function busiestOwner(): Promise<string> {
    const owned = new Map<string, number>();
    for (const { owner } of (await charts.list({}, { signal })).charts) owned.set(owner, (owned.get(owner) ?? 0) + 1);
    return [...owned].sort(([, a], [, b]) => b - a)[0]?.[0] ?? "charts-1";
  }

  async function waitForShare(share: number): Promise<void> {
    const leftMs = startedMs + share * totalMs - performance.now();
    if (leftMs > 0) await sleep(leftMs, undefined, { signal }).catch(() => {});
  }
}
