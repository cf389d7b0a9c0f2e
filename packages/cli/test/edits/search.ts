/**
 * Compares the verdicts of `pipit check` with real calls, from a client of the old contract to a server of the new one.
 * If the check passes, no call may fail, and no value may change. If it finds no break and has judged
 * everything, no native or HTTP call may fail.
 */
import { captureWarnings } from "../../../../tooling/warnings.ts";
import { Deployment, type Link, type Route, routes } from "./deployment.ts";
import { drawsOf } from "./draws.ts";
import { excuseFor, type Harm } from "./excuses.ts";
import { valuesOf } from "./model.ts";
import { historyOf } from "./random-edits.ts";
import { literal, sourceOf } from "./source-code.ts";
import { changesIn, drawValue } from "./values.ts";
import { type Trial, trialOf, type Verdict } from "./verdict.ts";

/** The seeds that share their servers. */
const batchSize = 50;
/** How many values are drawn for a route. A fetch costs several times as much as another call. */
const drawCounts: Readonly<Record<Route, number>> = { native: 16, http: 4, forward: 4, grpc: 12, thrift: 12 };
/** How many values must arrive intact before a failed check counts as a false alarm. */
const alarmDrawCount = 60;

/** What the calls of one trial showed on one route. */
interface Probe {
  readonly route: Route;
  /** Whether a check that covers the route fails. */
  readonly isStopped: boolean;
  /** The harm that no printed limit excuses. */
  readonly harms: readonly Harm[];
  /** The limits that excused a change. */
  readonly excuses: ReadonlySet<string>;
}

/** The result of one edit that has no break. */
export interface Result {
  readonly probes: readonly Probe[];
  /** The harm that a check should have reported, with all that is needed to reproduce it. */
  readonly missed: readonly string[];
}

export async function searchSeeds(firstSeed: number, count: number): Promise<Result[]> {
  const results: Result[] = [];
  for (let done = 0; done < count; done += batchSize) {
    const seeds = Array.from({ length: Math.min(batchSize, count - done) }, (_, i) => firstSeed + done + i);
    results.push(...(await runTrials(seeds.flatMap((seed) => trialOf(historyOf(seed)) ?? []))));
  }
  return results;
}

export async function runTrials(trials: readonly Trial[]): Promise<Result[]> {
  await using _ = await captureWarnings(/removes or shortens|is incompatible with this client/);
  await using deployment = new Deployment(trials);
  const results = trials.map((trial) => runTrial(deployment, trial));
  // If one trial throws, the others must not start servers after the deployment has closed.
  await Promise.allSettled(results);
  return await Promise.all(results);
}

async function runTrial(deployment: Deployment, trial: Trial): Promise<Result> {
  const [probes, missed]: [Probe[], string[]] = [[], []];
  for (const route of routes) {
    const verdicts = route === "grpc" || route === "thrift" ? [trial.snapshot, trial[route]] : [trial.snapshot];
    const mustSucceed = trial.isAllJudged && (route === "native" || route === "http");
    const isRightlyStopped = trial.snapshot.failures.length > 0 && probes.some(({ harms }) => harms.length > 0);
    if (!verdicts.every((verdict) => verdict !== undefined) || (isRightlyStopped && !mustSucceed)) continue;
    const found = await probe(deployment, trial, route, verdicts);
    const harm = found.harms.find(({ change }) => !found.isStopped || (mustSucceed && change === undefined));
    if (harm !== undefined) missed.push(`${describe(trial)}\n  ${route}: ${harm.text}`);
    probes.push(found);
  }
  return { probes, missed };
}

async function probe(deployment: Deployment, trial: Trial, route: Route, verdicts: readonly Verdict[]): Promise<Probe> {
  const { history } = trial;
  const writer = history.part === "request" ? "old" : "now";
  const isStopped = verdicts.some(({ failures }) => failures.length > 0);
  const draws = drawsOf(history.seed * routes.length + routes.indexOf(route));
  const [tried, excuses] = [new Set<string>(), new Set<string>()];
  const harms: Harm[] = [];
  for (let i = 0; i < (isStopped && harms.length === 0 ? alarmDrawCount : drawCounts[route]); i++) {
    const value = drawValue(history[writer], draws);
    if (tried.has(literal(value))) continue;
    tried.add(literal(value));
    const found = await harmsOf(deployment, trial, { route, client: "old", server: "now" }, value);
    if (found.length === 0) continue;
    const control = await controlOf(deployment, trial, route, value);
    for (const harm of found) {
      const excuse = excuseFor(harm, control, history, verdicts);
      if (excuse === undefined) harms.push(harm);
      else excuses.add(excuse);
    }
  }
  return { route, isStopped, harms, excuses };
}

/** Returns the harm that a value also comes to between equal versions. */
async function controlOf(deployment: Deployment, trial: Trial, route: Route, value: unknown): Promise<Harm[]> {
  const before = await harmsOf(deployment, trial, { route, client: "old", server: "old" }, value);
  if (trial.history.part === "request") return before;
  const after = await harmsOf(deployment, trial, { route, client: "now", server: "now" }, value);
  // If the old server delivered a field, its change is the edit's fault, even if new clients see the change too.
  const wasDelivered = ({ path }: Harm): boolean =>
    before.every((harm) => harm.change !== undefined && harm.path !== path);
  // A value that the old type lacks says nothing about the old server.
  const wasLost = ({ change }: Harm): boolean =>
    change !== undefined && change.written === change.read && valuesOf(change.read).includes(change.sent);
  return [...before.filter(wasLost), ...after.filter((harm) => harm.change === undefined || !wasDelivered(harm))];
}

async function harmsOf(deployment: Deployment, trial: Trial, link: Link, sent: unknown): Promise<Harm[]> {
  const { history } = trial;
  const outcome = await deployment.call(trial, link, sent);
  if ("failure" in outcome) {
    const path = /\$(.*?): /.exec(outcome.failure)?.[1];
    return [{ path, change: undefined, text: `sent ${literal(sent)}, but got ${outcome.failure}` }];
  }
  const isRequest = history.part === "request";
  const [written, read] = isRequest
    ? [history[link.client], history[link.server]]
    : [history[link.server], history[link.client]];
  return changesIn({ path: "", isRequest, sent, got: outcome.got, written, read }).map((change) => ({
    path: change.path,
    text: `sent ${literal(sent)}, but $${change.path} changed from ${literal(change.sent)} to ${literal(change.got)}`,
    change,
  }));
}

function describe({ history: { seed, part, library, edits, old, now } }: Trial): string {
  return `seed ${seed}, ${part}: ${edits.join(", ")}\n  old: ${sourceOf(old, library)}\n  now: ${sourceOf(now, library)}`;
}
