// Searches for exceptions to "exactly once". A seed draws a scenario (scenario.ts), in which customers place orders at a
// cluster while faults strike, on a simulated network and in virtual time. The resulting history must keep the
// guarantees (checks.ts), except where the manual warns that it does not (exceptions.ts).
import { type Clock, systemClock } from "@pipit/core";
import { Cluster } from "./cluster.ts";
import { Customer } from "./customer.ts";
import { Environment } from "./environment.ts";
import { FaultInjector } from "./fault-injector.ts";
import type { History } from "./history.ts";
import type { Scenario } from "./scenario.ts";

/** Longer than all timeouts and pauses of an order together, and shorter than any store keeps a reply. */
const maxOrderMs = 120_000;
/** The time in which a call that its caller has given up can still leave a queue, run and commit. */
const aftermathMs = 1500;

/** Runs a scenario. The same scenario always has the same history. */
export async function simulate(scenario: Scenario): Promise<History> {
  const environment = new Environment(scenario);
  const { clock } = environment;
  using _ = replaceSystemClock(clock);
  const cluster = new Cluster(environment);
  const faults = new FaultInjector(environment, cluster);
  environment.onMoment = (moment, server) => faults.onMoment(moment, server);
  await clock.runUntil(cluster.start());

  const customers = scenario.orders.map((order) => new Customer(environment, order));
  const ordering = Promise.all(customers.map((customer) => customer.placeOrder()));
  await clock.runUntil(Promise.race([ordering, environment.sleep(maxOrderMs)]));
  // Closing the clients would settle these calls.
  for (const call of environment.history.calls) call.hangs = call.reply === undefined && call.error === undefined;
  await clock.advance(aftermathMs);

  await clock.runUntil(faults.whenOver());
  await clock.runUntil(Promise.all([cluster, ...customers].map((part) => part.close())));
  return environment.history;
}

/** `databaseReplyStore` takes no clock, and times the wait of a duplicate with the system's. */
function replaceSystemClock(clock: Clock): Disposable {
  const original = { ...systemClock };
  const virtual: Pick<Clock, "now" | "after"> = { now: () => clock.now(), after: (...timer) => clock.after(...timer) };
  Object.assign(systemClock, virtual);
  return { [Symbol.dispose]: () => void Object.assign(systemClock, original) };
}
