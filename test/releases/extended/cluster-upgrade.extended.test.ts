import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { Client, type PoolConfig } from "pg";
import { startDatabase } from "../../peers/postgres/database.ts";
import type { ClusterCommand, ClusterSettings, Order, Outcome, Receipt, Role } from "../programs/cluster.ts";
import { Releases, type RunningProgram } from "../releases.ts";
import { peer, type Release } from "../sources.ts";

/*
 * Two callers, two gateways and two backends find each other through gossip, and save orders in PostgreSQL with `once`
 * calls. Under that load, each process of the peer release is replaced by today's, and then all go back. Each step waits for
 * orders, and not for time.
 */

/** The changelog's order: servers before their clients. */
const upgradeOrder: readonly Role[] = ["backend", "gateway", "caller"];
/** Each poll waits for the callers, so a slow machine gets more time. */
const maxPolls = 3_000;

interface Process {
  readonly role: Role;
  readonly name: string;
  readonly address: string;
  readonly program: RunningProgram;
}

class Cluster {
  /** Of all calls that have ended. */
  readonly outcomes: Outcome[] = [];
  readonly #releases: Releases;
  readonly #database: PoolConfig;
  readonly #processes = new Set<Process>();
  /** An order of each backend and gateway that have worked together, by their names. */
  readonly #samples = new Map<string, Order>();
  #lastId = 0;

  constructor(releases: Releases, database: PoolConfig) {
    this.#releases = releases;
    this.#database = database;
  }

  async start(role: Role, release: Release): Promise<void> {
    const name = `${role}-${++this.#lastId}-${release}`;
    const seeds = Array.from(this.#processes, ({ address }) => address);
    const settings: ClusterSettings = { role, name, seeds, database: this.#database };
    const program = await this.#releases.start(release, "cluster", JSON.stringify(settings));
    this.#processes.add({ role, name, address: String(program.last), program });
  }

  /** Replaces the two processes of a role in turn. The second server is killed, as after a grace period. */
  async replace(role: Role, release: Release): Promise<void> {
    for (const [index, old] of this.#all(role).entries()) {
      if (role === "caller") await this.#ask(old, { type: "finish" });
      await (index === 0 ? old.program.stop() : old.program.kill());
      this.#processes.delete(old);
      await this.start(role, release);
      await this.useAllRoutes();
    }
  }

  /** Waits until each caller has used each gateway, and each gateway each backend. Then repeats earlier orders. */
  async useAllRoutes(): Promise<void> {
    const unused = new Set([...this.#links("caller", "gateway"), ...this.#links("gateway", "backend")]);
    for (let polls = 0; unused.size > 0; polls++) {
      assert.ok(polls < maxPolls, `No order went from ${[...unused].join(", or from ")}`);
      await setTimeout(100);
      for (const { caller, order, receipt } of await this.askCallers({ type: "report" })) {
        const { gateway, backend } = receipt as Receipt;
        unused.delete(`${caller} to ${gateway}`);
        unused.delete(`${gateway} to ${backend}`);
        this.#samples.set(`${gateway} to ${backend}`, order);
      }
    }
    await this.askCallers({ type: "repeat", orders: [...this.#samples.values()] });
  }

  async askCallers(command: ClusterCommand): Promise<Outcome[]> {
    return (await Promise.all(this.#all("caller").map((caller) => this.#ask(caller, command)))).flat();
  }

  async #ask({ program }: Process, command: ClusterCommand): Promise<Outcome[]> {
    const outcomes = (await program.request(command)) as Outcome[];
    assert.deepEqual(
      outcomes.filter(({ failure }) => failure !== undefined),
      [],
    );
    for (const outcome of outcomes) this.outcomes.push(outcome);
    return outcomes;
  }

  #all(role: Role): Process[] {
    return [...this.#processes].filter((each) => each.role === role);
  }

  #links(from: Role, to: Role): string[] {
    return this.#all(from).flatMap((client) => this.#all(to).map((server) => `${client.name} to ${server.name}`));
  }
}

test(`a cluster of ${peer} is upgraded under load, and rolled back: no call fails, and each order is saved once`, async (t) => {
  await using stack = new AsyncDisposableStack();
  const postgres = stack.adopt(await startDatabase(), (database) => database.stop());
  const sql = stack.adopt(new Client(postgres.connection), (client) => client.end());
  await sql.connect();
  // Without a unique constraint, so that a second run of the handler would save a second row.
  await sql.query("CREATE TABLE orders (id serial, owner text, item text, gateway text, backend text)");
  const cluster = new Cluster(stack.use(new Releases([peer])), postgres.connection);

  for (const role of upgradeOrder) for (let count = 0; count < 2; count++) await cluster.start(role, peer);
  await cluster.useAllRoutes();
  for (const role of upgradeOrder) await cluster.replace(role, "today");
  for (const role of upgradeOrder.toReversed()) await cluster.replace(role, peer);
  await cluster.askCallers({ type: "finish" });

  const { rows } = await sql.query<Receipt>("SELECT * FROM orders");
  const rowsByItem = Map.groupBy(rows, ({ item }) => item);
  for (const { order, receipt } of cluster.outcomes) {
    assert.deepEqual(rowsByItem.get(order.item), [receipt]);
    assert.equal(receipt?.owner, order.user);
  }
  const ordered = new Set(cluster.outcomes.map(({ order }) => order.item));
  assert.equal(rows.length, ordered.size, "The database has an order that no caller knows");
  t.diagnostic(`${cluster.outcomes.length} calls saved ${rows.length} orders`);
});
