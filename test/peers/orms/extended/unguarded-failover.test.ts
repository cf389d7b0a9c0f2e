import assert from "node:assert/strict";
import { test } from "node:test";
import { replaced } from "../../../../tooling/manual.ts";
import { reply } from "../contract.ts";
import { copiedDrizzle } from "../copied-stores.ts";
import { openDatabase } from "../databases.ts";
import { Deployment } from "../deployment.ts";
import { failOver } from "../guard-suite.ts";
import { Project } from "../project.ts";

function withoutGuard(store: string): string {
  const unguarded = replaced(
    store,
    "forStore.guard(() => forStore.db.transaction(run))",
    "forStore.db.transaction(run)",
  );
  // As in a busy pool, no connection is closed for being idle.
  return replaced(unguarded, "max: 10", "max: 10, idleTimeoutMillis: 0");
}

test("without the guard, calls fail after a failover until the read-only connections are closed", async (t) => {
  const project = await Project.create(copiedDrizzle);
  const database = await openDatabase("PostgreSQL");
  const shops = new Deployment(database);
  t.after(async () => {
    await shops.stop();
    await database.stop();
    project.remove();
  });
  const shop = await shops.start(await project.buildShop(withoutGuard));
  await failOver(database, shop, "pears");
  for (let call = 0; call < 25; call++) assert.equal(await shop.buy("pears"), "unavailable");
  await database.cutConnections();
  assert.match(await shop.insist("pears"), reply);
});
