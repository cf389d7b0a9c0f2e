import { uniform } from "./play.ts";
import { callsPerUser, type Dependency, type Incident, type Scenario, type Service, times } from "./scenario.ts";

/** No incident of a random scenario lasts longer. */
export const incidentMs = 30_000;
/** Users are served again this long after the cause has ended: a pool's backlog from the incident, and one timeout. */
export const recoveryMs: number = incidentMs + 10_000;
/** Backoffs, ejections and penalties have ended this long after the cause: a second ejection lasts a minute. */
export const settledMs: number = recoveryMs + 60_000;
/** Scenarios from this seed on are about the state after an incident. */
const firstAftermathSeed = 1_001;
/** Larger graphs take too long to simulate. */
const maxCallsPerSecond = 150;

type Choose = <const T>(choices: readonly T[]) => T;

export function scenarioOf(seed: number): Scenario {
  const random = uniform(seed);
  const choose: Choose = (choices) => choices[Math.floor(random() * choices.length)] as (typeof choices)[number];
  const scenario = randomScenario(choose);
  return seed < firstAftermathSeed ? scenario : withAftermath(choose, scenario);
}

/** Adds restarts, subscriptions and users without deadlines, and goes on until the clients have settled. */
function withAftermath(choose: Choose, scenario: Scenario): Scenario {
  const [service, { instances }] = choose(Object.entries(scenario.services));
  const staggerMs = choose([0, 1_000, 5_000]);
  const forMs = choose([3_000, 10_000, 25_000]) + staggerMs;
  const outage: Incident = { kind: "stopped", service, instances, forMs, staggerMs };
  const restart: Incident = { kind: "stopped", service: "a", instances: 1, forMs };
  const spike: Incident = { kind: "spike", factor: 3, forMs: incidentMs };
  const incidents = choose([[outage], [outage], [restart], [spike], scenario.incidents, scenario.incidents]);
  const users = choose([{}, { subscriptions: 200 }, { patienceMs: 10_000 }]);
  return { ...scenario, ...users, incidents, endMs: causeEndMs(incidents) + settledMs + 20_000 };
}

/** Draws a graph of two to five services, each at 20 to 80 % of its capacity, with one or two incidents. */
function randomScenario(choose: Choose): Scenario {
  for (;;) {
    const usersPerSecond = choose([10, 20, 50]);
    const graph = randomGraph(choose);
    const counts = callsPerUser(graph);
    if (usersPerSecond * [...counts.values()].reduce((sum, count) => sum + count) > maxCallsPerSecond) continue;
    const services = Object.fromEntries(
      Object.entries(graph).map(([name, service]) => {
        const slots = choose([1, 2]);
        const fullMs = (1_000 * slots * service.instances) / (usersPerSecond * (counts.get(name) ?? 0));
        return [name, { ...service, slots, workMs: Math.min(200, fullMs * choose([0.2, 0.4, 0.6, 0.7, 0.8])) }];
      }),
    );
    const incidents = times(choose([1, 1, 2]), () => randomIncident(choose, services));
    // A process cannot be stopped and frozen at once.
    const subjects = new Set(incidents.map((incident) => ("service" in incident ? incident.service : incident.kind)));
    if (subjects.size < incidents.length) continue;
    return { services, usersPerSecond, incidents, endMs: causeEndMs(incidents) + recoveryMs + 5_000 };
  }
}

export function causeEndMs(incidents: readonly Incident[]): number {
  return Math.max(...incidents.map(({ forMs }) => forMs));
}

function randomGraph(choose: Choose): Record<string, Service> {
  const graph: Record<string, Service & { calls: Dependency[] }> = {};
  for (const service of ["a", "b", "c", "d", "e"].slice(0, choose([2, 3, 3, 4, 5]))) {
    const earlier = Object.values(graph);
    const callers = earlier.length === 0 ? [] : new Set(times(choose([1, 1, 2]), () => choose(earlier)));
    for (const { calls } of callers) {
      const optional = choose([undefined, undefined, undefined, {}, { timeoutMs: 1_000 }]);
      calls.push({ service, fanOut: choose([1, 1, 2, 4, 10]), ...(optional && { optional }) });
    }
    graph[service] = { instances: choose([1, 2, 2, 3, 3, 6]), workMs: 0, calls: [] };
  }
  return graph;
}

function randomIncident(choose: Choose, services: Scenario["services"]): Incident {
  const forMs = choose([2_000, 10_000, incidentMs, incidentMs]);
  const kind = choose(["errors", "errors", "errors", "stopped", "stopped", "frozen", "hanging", "tenant", "spike"]);
  if (kind === "spike") return { kind, forMs, factor: choose([2, 3]) };
  const code = choose(["unavailable", "internal", "unknown", "resource_exhausted", "permission_denied", "not_found"]);
  if (kind === "tenant") {
    const burst = choose([1, 12, 50]);
    return { kind, forMs, code, burst, everyMs: burst * choose([100, 500]) };
  }
  const [service, { instances: all }] = choose(Object.entries(services));
  const fault = { forMs, service, instances: choose([1, Math.ceil(all / 3), all]) };
  return kind === "errors" ? { kind, ...fault, code, chance: choose([1, 1, 1, 0.5, 0.01]) } : { kind, ...fault };
}
