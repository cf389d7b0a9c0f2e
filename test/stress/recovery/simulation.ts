// Searches for state that stays wrong because a second event arrived while the first was half handled. A seed draws a
// scenario (draw.ts), whose events strike a system on a simulated network, in virtual time. Once they have ended, the
// system must work like a fresh one, and closing it must leave nothing, except as exceptions.ts lists.
// No handler may run for a call that says `handled: "no"`, whatever its interceptors and fallback do (system/layers.ts).
import { inspect } from "node:util";
import { captureWarnings } from "../../../tooling/warnings.ts";
import { replaceSystemClock } from "../../../packages/conformance/test/support/replace-system-clock.ts";
import { checkCalls } from "./checks/calls.ts";
import { checkFailover } from "./checks/failover.ts";
import { checkRegistry } from "./checks/registry.ts";
import { callInTurn, checkConnections, checkResults, checkShares, fillSlots } from "./checks/traffic.ts";
import { disturb } from "./disturb.ts";
import { describeFailure, type Failure, type History } from "./history.ts";
import type { Scenario } from "./scenario.ts";
import { Environment } from "./system/environment.ts";
import { disableMeters } from "./system/meters.ts";
import { System } from "./system/system.ts";

/** Longer than a shutdown or a registration can take. */
const settleMs = 25_000;
/** Backoffs and ejections may last minutes. Each pause is shorter than the idle timeout, which would hide faults. */
const probePausesMs = [15_000, 30_000, 60_000, 120_000, 120_000];
const maxRunMs = 7_200_000;

/** Runs a scenario. The same scenario always has the same history. */
export async function simulate(scenario: Scenario): Promise<History> {
  const environment = new Environment(scenario);
  const { clock, history } = environment;
  const onUncaught = (error: unknown): void => history.fail({ rule: "an error is not caught", detail: inspect(error) });
  await using _warnings = await captureWarnings();
  using _exceptions = replaceListeners("uncaughtException", onUncaught);
  using _rejections = replaceListeners("unhandledRejection", onUncaught);
  using _clock = replaceSystemClock(clock);
  using _meters = scenario.options.meters ? undefined : disableMeters();
  using system = new System(environment);
  await clock.runUntil(play(system), { withinMs: maxRunMs }).catch(onUncaught);
  return history;
}

async function play(system: System): Promise<void> {
  await warmUp(system);
  await disturb(system);
  await heal(system);
  await probe(system);
  await close(system);
}

async function warmUp({ environment, machines, entry }: System): Promise<void> {
  const { cold, connectionsPerEndpoint = 1 } = environment.options;
  await environment.sleep(50);
  const length = cold ? 0 : machines.length * connectionsPerEndpoint;
  await Promise.all(Array.from({ length }, () => entry.call("plain", 0)));
  await environment.sleep(1500);
}

async function heal({ environment, machines, callers }: System): Promise<void> {
  const { options, history } = environment;
  await environment.sleep(settleMs);
  history.log("HEAL");
  // Open streams would take capacity that the probes need, or count as load.
  const isInTheWay = options.clientStreams || options.serverStreams || options.maxConnections || options.peakEwma;
  if (!options.keepsSubscriptions || isInTheWay)
    for (const caller of callers) caller.cancel(({ method }) => method === "follow");
  for (const machine of options.staysDown && options.registry ? machines.slice(-1) : machines) {
    machine.start();
    if (!machine.backend.isServing) machine.backend.setServing(true);
  }
}

/** Calls must succeed at once. Everything else may take until the last probe. */
async function probe(system: System): Promise<void> {
  const { environment } = system;
  const { history } = environment;
  const isSubscribed = (): boolean =>
    history.calls.some(({ method, result }) => method === "follow" && result === undefined);
  let differences: Failure[] = [];
  for (const pauseMs of probePausesMs) {
    await environment.sleep(pauseMs);
    differences = isSubscribed() ? [] : system.checkIdle();
    const calls = await callInTurn(system);
    history.fail(...checkResults([...calls, ...(await fillSlots(system))]));
    differences.push(...checkShares(system, calls), ...(await checkRegistry(system)));
    if (!isSubscribed()) differences.push(...checkConnections(system));
    history.log(`PROBED ${differences.map(describeFailure).join("; ")}`);
    if (differences.length === 0) break;
  }
  history.fail(...differences);
  if (!isSubscribed()) history.fail(...(await checkFailover(system)));
}

async function close(system: System): Promise<void> {
  const { environment, registries } = system;
  const { history } = environment;
  history.log("CLOSE");
  for (const caller of system.callers) void caller.close();
  await environment.sleep(5000);
  for (const server of [...system.gateways, ...system.backends]) void server.close();
  await environment.sleep(15_000);
  history.fail(...checkCalls(environment));
  if (registries.server?.watches.size) history.fail({ rule: "a closed client keeps a watch" });
  registries.close();
  await environment.sleep(5000);
  if (registries.server?.sessions.size) history.fail({ rule: "a closed registry keeps a session" });
  for (const check of environment.finalChecks) check();
  // Last, because `stats()` starts a timer.
  history.fail(...system.checkIdle());
}

/** The test runner's own listeners would end the search without naming the seed. */
function replaceListeners(event: string, listener: (error: unknown) => void): Disposable {
  const original = process.rawListeners(event) as (() => void)[];
  process.removeAllListeners(event).on(event, listener);
  return {
    [Symbol.dispose]() {
      process.off(event, listener);
      for (const each of original) process.on(event, each);
    },
  };
}
