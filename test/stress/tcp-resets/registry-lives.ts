import type { InstanceView, Registration, Registry } from "@pipit/registry";
import { eventually, until } from "../../../tooling/until.ts";
import { polling } from "./reset-table.ts";
import type { ResettingRelay } from "./resetting-relay.ts";
import { SkippingClock } from "./skipping-clock.ts";

/** The service of every life. */
export const service = "quotes";
/** Longer than the periods of renewals, health checks and the check of entries. */
const periodMs = 30_000;

/** The options that a life gives to its registries. */
export interface LifeOptions {
  readonly clock: SkippingClock;
  readonly onEvent: () => void;
  readonly emptyProtection: { readonly share: number };
}

/** Opens a registry. */
export type Open = (options: LifeOptions) => Registry;

/**
 * Registers, lists, watches, renews, updates, deregisters and closes. The registry of `openRelayed` meets the reset. That
 * of `openDirect` makes the changes that it must see, and sees those that it makes.
 */
export async function writerLife(relay: ResettingRelay, openRelayed: Open, openDirect: Open): Promise<void> {
  await using relayed = new ObservedRegistry(openRelayed);
  await using direct = new ObservedRegistry(openDirect);
  const other = await direct.registry.register(instance("other", 1));
  const own = await relayed.registry.register(instance("own", 2));
  await eventually(() => relayed.registry.list(service), polling);
  await relayed.sees("other 1", "own 1");
  await direct.sees("other 1", "own 1");

  await relayed.runPeriodicRequests(relay);
  await other.update({ weight: 2 });
  await relayed.sees("other 2", "own 1");
  await own.update({ weight: 3 });
  await direct.sees("other 2", "own 3");
  await own.release();
  await direct.sees("other 2");

  const isOutageOver = relay.hasReset;
  if (isOutageOver) await relay.heal();
  await relayed.registry.register(instance("last", 3));
  await direct.sees("last 1", "other 2");
  // Otherwise `close` would give up after 2 s on a busy machine.
  relayed.clock.stop();
  await relayed.closeAndLeaveNothing(relay);
  // A close that meets the outage leaves its instances to the server's TTL.
  if (isOutageOver || !relay.hasReset) await direct.sees("other 2");
}

/** Lists, watches and closes a read-only registry. `add` adds an instance on the server, and returns its id. */
export async function readerLife(relay: ResettingRelay, open: Open, add: () => string): Promise<void> {
  await using relayed = new ObservedRegistry(open);
  const expected = [`${add()} 1`];
  await eventually(() => relayed.registry.list(service), polling);
  for (let changes = 0; changes < 2; changes++) {
    await relayed.sees(...expected);
    expected.push(`${add()} 1`);
    await relayed.runPeriodicRequests(relay);
  }
  await relayed.sees(...expected);
  await relayed.closeAndLeaveNothing(relay);
}

/** A member and a watching client join a seed, and all see each change. Every stream among them is relayed. */
export async function gossipLife(
  relay: ResettingRelay,
  openSeed: Open,
  openMember: Open,
  openClient: Open,
): Promise<void> {
  await using seed = new ObservedRegistry(openSeed);
  await using member = new ObservedRegistry(openMember);
  await using client = new ObservedRegistry(openClient);
  const allSee = (...expected: string[]): Promise<unknown> =>
    Promise.all([seed, member, client].map((node) => node.sees(...expected)));
  const other = await seed.registry.register(instance("other", 1));
  const own = await member.registry.register(instance("own", 2));
  await allSee("other 1", "own 1");
  await other.update({ weight: 2 });
  await own.update({ weight: 3 });
  await allSee("other 2", "own 3");
  await own.release();
  await allSee("other 2");
  await Promise.all([client.registry.close(), member.registry.close()]);
  await seed.closeAndLeaveNothing(relay);
}

function instance(id: string, port: number): Registration {
  return { id, service, host: "127.0.0.1", port, protocols: ["dubbo"] };
}

class ObservedRegistry implements AsyncDisposable {
  readonly registry: Registry;
  readonly clock = new SkippingClock();
  #instances: readonly InstanceView[] = [];
  #watching: Promise<void> | undefined;

  constructor(open: Open) {
    // With its protection, a registry keeps the only other instance for 20 s after it has left.
    this.registry = open({ clock: this.clock, onEvent: () => {}, emptyProtection: { share: 1 } });
  }

  /** Waits until one long-lived watch has reported exactly these instances, all up, each as its id and weight. */
  async sees(...expected: string[]): Promise<void> {
    this.#watching ??= this.#watch();
    const seen = (): string =>
      this.#instances
        .map(({ id, weight, state }) => `${id} ${state === "up" ? weight : state}`)
        .sort()
        .join();
    // An `AssertionError` for each attempt would take most of the table's time.
    await eventually(() => {
      if (seen() !== expected.join()) throw new Error(`Expected ${expected.join()}, got ${seen()}`);
    }, polling);
  }

  async runPeriodicRequests(relay: ResettingRelay): Promise<void> {
    const before = relay.responses;
    this.clock.skip(periodMs);
    await until(() => relay.responses > before, { ...polling, what: "the registry renews or checks something" });
  }

  /** The server is still running here, so a connection that the registry leaves open stays open. */
  async closeAndLeaveNothing(relay: ResettingRelay): Promise<void> {
    await this.registry.close();
    await this.#watching;
    await until(() => relay.isIdle, { ...polling, what: "the closed registry has no connection" });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.registry.close();
  }

  async #watch(): Promise<void> {
    for await (const { instances } of this.registry.watch(service)) this.#instances = instances;
  }
}
