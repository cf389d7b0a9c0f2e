// Searches for harm that safeguards do, as the liveness simulation searches for hangs. In a random scenario:
//
// 1. The defaults serve at most five points fewer users than with any one safeguard turned off.
// 2. If the healthy instances have the capacity, and optional calls fail fast or have a timeout, 95 % are served.
// 3. Users are served again within `recoveryMs` after the cause has ended.
// 4. Within 20 s after a total outage, a busy client uses every instance of the service.
// 5. From `settledMs` after any incident, a busy client gives every instance a third of an even share, or more.
//    Only the scenarios about the aftermath last that long.
import type { MakeTransport } from "../../../packages/conformance/test/support/world.ts";
import { type Safeguard, simulation } from "./platform.ts";
import { play, type Report } from "./play.ts";
import { causeEndMs, incidentMs, recoveryMs, settledMs } from "./random-scenario.ts";
import { callsPerUser, type Fault, type Scenario, type Service } from "./scenario.ts";

const safeguards: readonly Safeguard[] = ["breaker", "ejection", "overloadProtection"];
const maxLoss = 5;
const minServed = 95;
const minRecovered = 99;
/** Instances have the capacity for a load that keeps them at most this busy. */
const maxUtilization = 0.9;
/** A client is busy in a period if it makes this many calls for each instance. */
const minBusyCalls = 15;

/** Returns the checks that a scenario fails: with its first seed, and then also on average over five. */
export async function harmIn(scenario: Scenario, transport: MakeTransport): Promise<string[]> {
  const suspected = await check(scenario, transport, [1]);
  return suspected.length === 0 ? [] : check(scenario, transport, [1, 2, 3, 4, 5]);
}

async function check(scenario: Scenario, transport: MakeTransport, seeds: readonly number[]): Promise<string[]> {
  const { endMs, incidents } = scenario;
  const playAll = async (without?: Safeguard): Promise<Report[]> => {
    const reports: Report[] = [];
    for (const seed of seeds) reports.push(await play(scenario, simulation(transport, seed, without), seed));
    return reports;
  };
  const defaults = await playAll();
  const served = averageServed(defaults);
  const recoveredMs = causeEndMs(incidents) + recoveryMs;
  const harm: string[] = [];
  // No variant can serve more than all users.
  for (const safeguard of served(0, recoveredMs) < 100 - maxLoss ? safeguards : []) {
    const loss = averageServed(await playAll(safeguard))(0, recoveredMs) - served(0, recoveredMs);
    if (loss > maxLoss) harm.push(`${safeguard} costs ${loss.toFixed(1)} points`);
  }
  const during = Math.min(served(0, incidentMs), served(0, recoveredMs));
  if (canServeAll(scenario) && during < minServed) harm.push(`${during.toFixed(1)} % are served despite capacity`);
  const after = Math.min(served(recoveredMs, recoveredMs + 5_000), served(recoveredMs, endMs));
  if (after < minRecovered) harm.push(`${after.toFixed(1)} % are served after the time for recovery`);
  return [...harm, ...imbalanceIn(scenario, defaults)];
}

/** Checks where clients send their calls after the incidents. */
function imbalanceIn({ services, incidents, endMs }: Scenario, reports: readonly Report[]): string[] {
  const endedMs = causeEndMs(incidents);
  const harm: string[] = [];
  for (const [name, { instances }] of Object.entries(services)) {
    const shares = (fromMs: number, untilMs: number) =>
      reports.map((one) => leastShare(one.spread(name, fromMs, untilMs)));
    const wasDown = incidents.every(
      (one) => one.kind === "stopped" && one.service === name && one.instances === instances,
    );
    if (wasDown && shares(endedMs + 10_000, endedMs + 20_000).includes(0)) {
      harm.push(`an instance of ${name} is unused 20 s after the outage`);
    }
    const share = mean(shares(endedMs + settledMs, endMs));
    if (share < 1 / 3) harm.push(`an instance of ${name} is left with ${(100 * share).toFixed(0)} % of its share`);
  }
  return harm;
}

/** The fewest calls that a busy client sent to an instance, as a fraction of an even share. 1 if no client is busy. */
function leastShare(clients: readonly number[][]): number {
  const busy = clients.filter((counts) => mean(counts) >= minBusyCalls);
  return Math.min(1, ...busy.map((counts) => Math.min(...counts) / mean(counts)));
}

function averageServed(reports: readonly Report[]): Report["served"] {
  return (fromMs, untilMs) => mean(reports.map((one) => one.served(fromMs, untilMs)));
}

function mean(values: readonly number[]): number {
  return values.reduce((sum, value) => sum + value, 0) / values.length;
}

/** Whether a client that knew the faulty instances could serve every user. */
function canServeAll({ services, incidents, usersPerSecond }: Scenario): boolean {
  const perMs = (usersPerSecond / 1_000) * (incidents.find((incident) => incident.kind === "spike")?.factor ?? 1);
  const counts = callsPerUser(services);
  const stateOf = (name: string): "answers" | "fails fast" | "is slow" => {
    const { instances, slots = Infinity, workMs, calls = [] } = services[name] as Service;
    const fault = incidents.find((incident) => "service" in incident && incident.service === name) as Fault | undefined;
    const isRetriedAway = fault?.kind === "errors" && fault.code === "unavailable" && fault.chance <= 0.01;
    const healthy = instances - (fault === undefined || isRetriedAway ? 0 : fault.instances);
    const busySlots = perMs * (counts.get(name) ?? 0) * workMs;
    const states = calls.map(({ service, optional }) => {
      const state = stateOf(service);
      return optional?.timeoutMs !== undefined || (optional !== undefined && state === "fails fast")
        ? "answers"
        : state;
    });
    if (states.includes("is slow") || busySlots > maxUtilization * slots * (healthy || instances)) return "is slow";
    if (healthy === 0) return fault?.kind === "errors" || fault?.kind === "stopped" ? "fails fast" : "is slow";
    return states.includes("fails fast") ? "fails fast" : "answers";
  };
  return stateOf(Object.keys(services)[0] as string) === "answers";
}
