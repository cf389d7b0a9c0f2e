// Runs the manual's recipe for Drizzle on the connection of `postgresReplyStore`. peers/extended tests the savepoint rules.
import assert from "node:assert/strict";
import { test } from "node:test";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { openDatabase } from "../databases.ts";
import { Deployment } from "../deployment.ts";
import { drizzle1OnPostgres, drizzleOnPostgres } from "../libraries.ts";
import { Project } from "../project.ts";

const recipe = replaced(
  replaced(
    codeBlock("docs/older-mechanisms.md", "createServer({ replyStore: postgresReplyStore(pool) })"),
    /^createServer/m,
    "const server = $&",
  ),
  "new Pool({",
  "$& connectionString: process.env.DATABASE_URL,",
);
const main = `import * as t from "drizzle-orm/pg-core";
  import { service, string, unary } from "pipit";
  const Shop = service("orms.Shop", { buy: unary(string, string, { idempotency: "once" }) });
  // The suite's client expects text as the reply, which is the order's id.
  const serialAsText = t.customType({ dataType: () => "serial", fromDriver: String });
  const orders = t.pgTable("orders", { id: serialAsText(), item: t.text() });
  ${recipe}
  process.once("disconnect", () => process.exit());
  process.send("127.0.0.1:" + (await server.listen({ host: "127.0.0.1" })).port);`;

for (const [version, library] of [
  ["0.45", drizzleOnPostgres],
  ["1.0", drizzle1OnPostgres],
] as const) {
  test(`Drizzle ${version} places one order for each key, also across a restart`, async (t) => {
    const project = await Project.create(library);
    const database = await openDatabase("PostgreSQL");
    const shops = new Deployment(database);
    t.after(async () => {
      await shops.stop();
      await database.stop();
      project.remove();
    });
    const program = await project.build(main);
    const shop = await shops.start(program);
    assert.deepEqual([await shop.insist("tea"), await shop.insist("jam")], ["1", "2"]);
    await shop.kill();
    assert.equal(await (await shops.start(program)).insist("tea"), "1");
    assert.equal(await shops.ordersOf("tea"), 1);
  });
}
