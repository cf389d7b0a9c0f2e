import { setTimeout as sleep } from "node:timers/promises";
import { isRpcError } from "pipit";
import { NonConformance, type ProcessStats } from "../contracts/index.ts";
import { readControlPlan } from "../control-plan.ts";
import { chartsOf } from "../processes/connect.ts";
import { Progress } from "../progress.ts";
import { processCounts } from "../run-live.ts";
import { stationsOf } from "../stations/simulated-line.ts";
import { startSystem, type System } from "../supervisor/start-system.ts";
import { quote, UnusableFile } from "../unusable-file.ts";
import { textTable } from "../text-table.ts";
import { audit } from "./audit.ts";
import { type FaultOutcome, playFaults } from "./fault-script.ts";
import { InstanceWatch } from "./instance-watch.ts";
import { StatsCollector } from "./stats-collector.ts";
import { brokenPromises } from "./verdict.ts";

/** Longest wait for the tickets of the last alarms, in milliseconds. */
const settleMs = 10_000;

/** Measurements per second and characteristic. More than with the page, so that a short run has alarms too. */
const measurementsPerSecond = 20;

/** Options of {@link runHeadless}. */
export interface HeadlessOptions {
  readonly planPath: string;
  readonly seconds: number;
  readonly seed: number;
  readonly signal: AbortSignal;
}

/**
 * Runs the whole demo without a page, causes some faults, and prints the results.
 *
 * @returns whether all checks passed: no `safe` or `once` call failed, no measurement was lost or recorded twice, and each alarm has one
 * ticket
 */
export async function runHeadless({ planPath, seconds, seed, signal }: HeadlessOptions): Promise<boolean> {
  checkPlan(planPath);
  const system = await startSystem({
    planPath,
    seed,
    measurementsPerSecond,
    counts: processCounts,
    onStarted: ({ id, pid }) => console.log(`${id} serves, pid ${pid}`),
    signal,
  });
  const ending = new AbortController();
  const watch = new InstanceWatch(system.registry, ending.signal);
  const collector = new StatsCollector(watch, ending.signal);
  try {
    const progress = new Progress(seconds, "seconds");
    let ticking: Promise<void> | undefined;
    const onBegin = (): void => {
      ticking = tick(progress, seconds, signal);
    };
    const totalMs = seconds * 1000;
    const note = (line: string): void => progress.note(line);
    const outcomes = await playFaults({ system, watch, collector, totalMs, signal, note, onBegin });
    await ticking;
    progress.end();
    return await summarize(system, collector, outcomes);
  } catch (error) {
    if (signal.aborted && isRpcError(error)) return false;
    throw error;
  } finally {
    ending.abort();
    await Promise.all([watch.end(), collector.end()]);
    await system.close();
  }
}

/** The faults begin when every chart has measurements, so a row that no station measures would be waited for forever. */
function checkPlan(path: string): void {
  const stations = Array.from({ length: processCounts.stations }, (_, i) => stationsOf(i + 1)).flat();
  const measured = stations.flatMap((station) => station.characteristics.map((each) => each.characteristic));
  const other = [...readControlPlan(path).keys()].find((name) => !measured.includes(name));
  if (other === undefined) return;
  throw new UnusableFile(`${path}: the simulated line does not measure ${quote(other)}, only ${measured.join(", ")}`);
}

async function tick(progress: Progress, seconds: number, signal: AbortSignal): Promise<void> {
  for (let second = 0; second < seconds && !signal.aborted; second++) {
    await sleep(1000, undefined, { signal }).catch(() => {});
    progress.advance();
  }
}

async function summarize(
  system: System,
  collector: StatsCollector,
  outcomes: readonly FaultOutcome[],
): Promise<boolean> {
  const { supervisor, client } = system;
  await collector.refresh();
  const stats = collector.all;
  // Stops the stations, so that the counts below do not change any more.
  for (const { id, kind, state } of supervisor.list()) {
    if (kind === "stations" && state === "running") supervisor.drain(id);
  }
  const charts = chartsOf(client);
  const tickets = client.service(NonConformance, { waitForReady: true });
  const endMs = performance.now() + settleMs;
  let alarms = 0;
  let opened = -1;
  while (alarms !== opened && performance.now() < endMs) {
    await sleep(200);
    alarms = (await charts.list({})).charts.reduce((sum, { alarmCount }) => sum + alarmCount, 0);
    const { counts } = await tickets.list({ limit: 1 });
    opened = counts.open + counts.assigned + counts.closed;
  }
  const { recorded, lost, doubled, repeated } = audit((await charts.sources({})).sources);
  const failed = stats.reduce((sum, { called }) => sum + called.failed, 0);
  const calls = stats.reduce((sum, { called }) => sum + called.total, 0);

  console.log(`\n${instanceTable(stats)}\n\n${faultTable(outcomes)}\n`);
  console.log(`${calls} calls made, ${failed} safe or once calls failed`);
  console.log(
    `${recorded} measurements recorded, ${lost} lost, ${doubled} doubled; ${repeated} sent again after a loss and dropped`,
  );
  console.log(`${alarms} alarms, ${opened} tickets`);
  const broken = brokenPromises({ failedCalls: failed, lost, doubled, alarms, tickets: opened, outcomes });
  for (const each of broken) console.log(each);
  return broken.length === 0;
}

function instanceTable(stats: readonly ProcessStats[]): string {
  const head = ["instance", "served", "failed", "p50", "p99", "made", "failed", "p50", "p99"];
  return textTable(
    head,
    stats.map(({ id, pid, served, called }, i) => [
      // A revived instance has a row for each of its processes.
      stats.some((other, j) => other.id === id && i !== j) ? `${id} (pid ${pid})` : id,
      ...[served, called].flatMap(({ total, failed, p50Ms, p99Ms }) => [
        String(total),
        String(failed),
        `${p50Ms.toFixed(1)} ms`,
        `${p99Ms.toFixed(1)} ms`,
      ]),
    ]),
  );
}

function faultTable(outcomes: readonly FaultOutcome[]): string {
  const time = (ms: number | undefined): string => (ms === undefined ? "never" : `${Math.round(ms)} ms`);
  return textTable(
    ["fault", "instance", "detected", "recovered"],
    outcomes.map(({ fault, instance, detectedMs, recoveredMs }) => [
      fault,
      instance,
      time(detectedMs),
      time(recoveredMs),
    ]),
  );
}
