import { createClient, createServer, memoryRegistry, type Random, RpcError } from "pipit";
import { between, createTransport, fakeClock, seededRandom, type SimulatedHost, simulatedNetwork } from "pipit/testing";
import { CacheNode } from "../src/cache-node.ts";
import { type Database, openSqlite } from "../src/database.ts";
import { connectPeers, servePeers } from "../src/peers.ts";

/*
 * Three nodes and their database in virtual time. The nodes freeze, are partitioned from each other, and have their clocks set; the database is
 * slow or gone for a while.
 */

export const names = ["a", "b", "c"] as const;

export async function cluster(seed: number) {
  const clock = fakeClock();
  const random = seededRandom(seed);
  const network = simulatedNetwork({ clock, random, latencyMs: 1, jitterMs: 3 });
  const registry = memoryRegistry();
  const database = await openSqlite(":memory:");
  const faults: Faults = { slowestMs: 4, isGone: false };
  const nodes = await Promise.all(
    names.map(async (id) => {
      const host = network.host(id);
      const transport = createTransport(host);
      const client = createClient({ target: { registry }, transport, clock: host.clock, random });
      const wall = { offsetMs: 0 };
      const node = new CacheNode({
        holder: id,
        database: distant(database, host, random, faults),
        peers: connectPeers(client),
        clock: host.clock,
        wallClock: () => clock.now() + wall.offsetMs,
      });
      const server = createServer({ id, registry, clock: host.clock, random });
      servePeers(server, node);
      await server.listen({ transport });
      node.start();
      return { id, host, node, wall };
    }),
  );
  return { clock, random, network, nodes, faults };
}

/** What is wrong with the database now. */
interface Faults {
  slowestMs: number;
  /** Requests and replies are lost. A write may have been committed. */
  isGone: boolean;
}

/** The database, some milliseconds away: a request and its reply wait while the host is frozen. */
function distant(database: Database, host: SimulatedHost, random: Random, faults: Faults): Database {
  const travel = async (): Promise<void> => {
    await new Promise<void>((resolve) => void host.clock.after(between(random, 0, faults.slowestMs), resolve));
    if (faults.isGone) throw new RpcError("unavailable", "The connection to the database is lost");
  };
  const call = <A extends unknown[], R>(fn: (...args: A) => Promise<R>) => {
    return async (...args: A): Promise<R> => {
      await travel();
      const reply = await fn(...args);
      await travel();
      return reply;
    };
  };
  return {
    read: call(database.read),
    write: call(database.write),
    renew: call(database.renew),
    behind: call(database.behind),
    release: call(database.release),
    expire: call(database.expire),
    close: call(database.close),
  };
}
