// Searches for harm that safeguards do, as the liveness simulation searches for hangs. In a random scenario:
//
// 1. The defaults serve at most five points fewer users than with any one safeguard turned off.
// 2. If the healthy instances have the capacity, and optional calls fail fast or have a timeout, 95 % are served.
// 3. Users are served again within `recoveryMs` after the cause has ended.
import type { MakeTransport } from "../support/world.ts";
import { type Safeguard, simulation } from "./platform.ts";
import { play, type Report } from "./play.ts";
import { causeEndMs, incidentMs, recoveryMs } from "./random-scenario.ts";
import { callsPerUser, type Fault, type Scenario, type Service } from "./scenario.ts";

const safeguards: readonly Safeguard[] = ["breaker", "ejection", "overloadProtection"];
const maxLoss = 5;
const minServed = 95;
const minRecovered = 99;
/** Instances have the capacity for a load that keeps them at most this busy. */
const maxUtilization = 0.9;

/** Returns the checks that a scenario fails: with its first seed, and then also on average over five. */
export async function harmIn(scenario: Scenario, transport: MakeTransport): Promise<string[]> {
  const suspected = await check(scenario, transport, [1]);
  return suspected.length === 0 ? [] : check(scenario, transport, [1, 2, 3, 4, 5]);
}

async function check(scenario: Scenario, transport: MakeTransport, seeds: readonly number[]): Promise<string[]> {
  const { endMs, incidents } = scenario;
  const average = async (without?: Safeguard): Promise<Report["served"]> => {
    const reports: Report[] = [];
    for (const seed of seeds) reports.push(await play(scenario, simulation(transport, seed, without), seed));
    return (fromMs, untilMs) => reports.reduce((sum, one) => sum + one.served(fromMs, untilMs), 0) / seeds.length;
  };
  const served = await average();
  const recoveredMs = causeEndMs(incidents) + recoveryMs;
  const harm: string[] = [];
  // No variant can serve more than all users.
  for (const safeguard of served(0, recoveredMs) < 100 - maxLoss ? safeguards : []) {
    const loss = (await average(safeguard))(0, recoveredMs) - served(0, recoveredMs);
    if (loss > maxLoss) harm.push(`${safeguard} costs ${loss.toFixed(1)} points`);
  }
  const during = Math.min(served(0, incidentMs), served(0, recoveredMs));
  if (canServeAll(scenario) && during < minServed) harm.push(`${during.toFixed(1)} % are served despite capacity`);
  const after = served(recoveredMs, endMs);
  if (after < minRecovered) harm.push(`${after.toFixed(1)} % are served after the time for recovery`);
  return harm;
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
