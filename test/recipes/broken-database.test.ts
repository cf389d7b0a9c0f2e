// The manual's interceptor for an instance whose database is broken, as printed.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { service, string, unary } from "pipit";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock } from "../../tooling/manual.ts";
import { connect, listen, type Untyped } from "./support.ts";

const Orders = service("example.Orders", { place: unary(string, string), terms: unary(string, string) });

async function startInstance(t: TestContext, name: string, isUp: boolean): Promise<string> {
  const { server, database } = await importCode<Untyped>(codeBlock("docs/shutdown-and-health.md", "needsDatabase"), {
    exports: ["server", "database"],
  });
  database.isUp = isUp;
  return listen(t, server.handle(Orders, { place: () => name, terms: () => name }));
}

test("an instance without its database leaves writes to another, and still answers the other methods", async (t) => {
  const broken = await startInstance(t, "broken", false);
  const healthy = await startInstance(t, "healthy", true);

  const alone = connect(t, broken, { retries: false }).service(Orders);
  assert.equal(await alone.terms(""), "broken");
  await assert.rejects(alone.place("tea"), { code: "unavailable", handled: "no" });

  const both = connect(t, broken, { target: [broken, healthy] }).service(Orders);
  for (let count = 0; count < 5; count++) assert.equal(await both.place("tea"), "healthy");
});
