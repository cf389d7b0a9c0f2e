// A server and a client like those of docs/exactly-once.md, with the manual's store for Prisma on PostgreSQL.
import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { test, type TestContext } from "node:test";
import { Client } from "pg";
import { Shell } from "../../../../tooling/shell.ts";
import { until } from "../../../../tooling/until.ts";
import { openDatabase } from "../databases.ts";
import { polling } from "../deployment.ts";
import { prismaOnPostgres } from "../libraries.ts";
import { Project } from "../project.ts";
import { prismaServer, shopContract } from "./prisma-server.ts";

test("a client gets one order although its server is killed during the call", async (t) => {
  const shell = new Shell(t);
  const project = await Project.create(prismaOnPostgres);
  t.after(() => project.remove());
  const database = await openDatabase("PostgreSQL");
  const lock = new Client({ connectionString: database.url });
  t.after(() => lock.end().then(() => database.stop()));
  await lock.connect();

  project.write("contract.ts", shopContract);
  project.write("store.ts", prismaOnPostgres.store);
  const server = await project.build(prismaServer);
  const start = (program: string) =>
    shell.start(`DATABASE_URL="${database.url}" "${process.execPath}" "${program}"`, project.folder);
  async function startServer() {
    const running = start(server);
    const listening = /port (\d+)\n/;
    await running.prints(listening);
    return { port: Number(listening.exec(running.output())?.[1]), kill: () => running.kill() };
  }
  const [doomed, survivor] = await Promise.all([startServer(), startServer()]);

  let current = doomed;
  const address = await startProxy(t, () => current.port);
  // On a slow machine, the call needs more than the default timeout.
  const client = await project.build(`
    import { createClient } from "pipit";
    import { Shop } from "./contract.ts";
    const client = createClient({ target: "${address}", retry: { sharedReplyStore: true } });
    console.log(await client.service(Shop).buy({ item: "tea" }, { timeoutMs: 60_000 }));
    await client.close();`);

  await lock.query("BEGIN; LOCK TABLE orders");
  const buying = start(client);
  await until(async () => (await database.query("SELECT 1 FROM pg_locks WHERE NOT granted")).length > 0, polling);
  current = survivor;
  await doomed.kill();
  await lock.query("COMMIT");

  assert.equal(await buying.ended(), 0, buying.output());
  const id = Number(/\{ id: (\d+) \}/.exec(buying.output())?.[1]);
  assert.deepEqual(await database.query("SELECT id, item FROM orders"), [{ id, item: "tea" }]);
});

/** Gives the servers one address, as a load balancer does. Each new connection goes to `port()`. */
async function startProxy(t: TestContext, port: () => number): Promise<string> {
  const proxy = createServer((socket) => pipeline(socket, connect(port(), "127.0.0.1"), socket, () => {}));
  t.after(() => proxy.close());
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  return `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
}
