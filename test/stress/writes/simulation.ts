// Searches for a write that runs twice, an upload that arrives in part, and a false `handled: "no"`. A seed draws a
// scenario (scenario.ts): an application calls two servers through interceptors that retry, hedge or call `next` late,
// and through the cluster strategies, on a simulated network and in virtual time. checks.ts has the guarantees.
import { replaceSystemClock } from "../../../packages/conformance/test/support/replace-system-clock.ts";
import { Application } from "./application.ts";
import { Environment } from "./environment.ts";
import type { Scenario } from "./scenario.ts";
import { Servers } from "./servers.ts";

/** Longer than all timeouts and pauses of the writes together. */
const maxWritesMs = 120_000;
/** The time in which a late `next`, or a retry of `failback`, can still run. */
const aftermathMs = 2000;

/** Runs a scenario. The same scenario always has the same history. */
export async function simulate(scenario: Scenario): Promise<Environment> {
  const environment = new Environment(scenario);
  const { clock } = environment;
  using _ = replaceSystemClock(clock);
  const servers = new Servers(environment);
  await clock.runUntil(servers.start());
  const application = new Application(environment);
  if (scenario.isWarm) await clock.runUntil(application.connect());

  const faults = Promise.all(scenario.faults.map((fault) => servers.inject(fault)));
  const writes = Promise.all(scenario.writes.map((write) => application.write(write)));
  await clock.runUntil(Promise.race([writes, environment.sleep(maxWritesMs)]));
  // Closing the client would settle these calls.
  const hanging = environment.calls.filter(({ result }) => result === undefined);
  await clock.runUntil(faults);
  await clock.advance(aftermathMs);
  await clock.runUntil(application.close());
  await clock.runUntil(servers.close());
  for (const call of hanging) delete call.result;
  return environment;
}
