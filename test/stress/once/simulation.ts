// Searches for exceptions to "exactly once". A seed draws a scenario (scenario.ts), in which customers place orders at a
// cluster while faults strike, on a simulated network and in virtual time. The resulting history must keep the
// guarantees (checks.ts), except where the manual warns that it does not (exceptions.ts).
import { Cluster } from "./cluster.ts";
import { Customer } from "./customer.ts";
import { Environment, type Library } from "./environment.ts";
import { FaultInjector } from "./fault-injector.ts";
import type { History } from "./history.ts";
import type { Order, Scenario } from "./scenario.ts";

/** Longer than all timeouts and pauses of an order together, and shorter than any store keeps a reply. */
const maxOrderMs = 120_000;
/** The time in which a call that its caller has given up can still leave a queue, run and commit. */
const aftermathMs = 1500;

/**
 * Runs a scenario. The same scenario always has the same history.
 *
 * @param earlier the release from which the scenario upgrades, if it does
 */
export async function simulate(scenario: Scenario, earlier?: Library): Promise<History> {
  const environment = new Environment(scenario, earlier);
  const { clock, libraries } = environment;
  using _today = libraries.today.replaceSystemClock(clock);
  using _earlier = earlier?.replaceSystemClock(clock);
  const cluster = new Cluster(environment);
  const faults = new FaultInjector(environment, cluster);
  environment.onMoment = (moment, server) => faults.onMoment(moment, server);
  await clock.runUntil(cluster.start());

  await visit(environment, scenario.orders, (customer) => customer.placeOrder());
  await clock.runUntil(faults.whenOver());

  if (scenario.returnMs !== undefined) {
    environment.onMoment = () => undefined;
    // A database store deletes expired rows at its first call, and then only at every thousandth.
    const restarts = scenario.system.store === "database";
    if (restarts) await clock.runUntil(cluster.close());
    await clock.run(scenario.returnMs);
    if (restarts) await clock.runUntil(cluster.start());
    const savedOrders = scenario.orders.filter(({ hasOwnKey }) => hasOwnKey);
    await visit(environment, savedOrders, (customer) => customer.resubmit());
  }
  await clock.runUntil(cluster.close());
  environment.history.replaysAcrossReleases = cluster.database.replaysAcrossReleases;
  return environment.history;
}

/** Lets a new customer act on each order, all at once, and then closes their clients. */
async function visit(
  environment: Environment,
  orders: readonly Order[],
  act: (customer: Customer) => Promise<void>,
): Promise<void> {
  const { clock, history } = environment;
  const customers = orders.map((order) => new Customer(environment, order));
  await clock.runUntil(Promise.race([Promise.all(customers.map(act)), environment.sleep(maxOrderMs)]));
  // Closing the clients would settle these calls.
  for (const call of history.calls) call.hangs ??= call.reply === undefined && call.error === undefined;
  await clock.advance(aftermathMs);
  await clock.runUntil(Promise.all(customers.map((customer) => customer.close())));
}
