// The monolith of docs/system-designs.md behaves the same before and after its split.
import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { once } from "node:events";
import { type TestContext, test } from "node:test";
import { createServer, RpcError, service, string, unary } from "pipit";
import { freePort } from "../../tooling/free-port.ts";
import { importCode } from "../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../tooling/manual.ts";
import { until } from "../../tooling/until.ts";
import { failure } from "../../packages/conformance/test/support/outcome.ts";
import { bearer, listen, type Untyped } from "./support.ts";

const Inventory = service("example.Inventory", {
  find: unary(string, string, { idempotency: "safe", timeoutMs: 60_000 }),
});
const callerContext = new AsyncLocalStorage<string>();

function createModule(t: TestContext) {
  const events: string[] = [];
  const server = createServer({ identify: ({ metadata }) => metadata.text("authorization")?.slice("Bearer ".length) });
  server.handle(Inventory, {
    async find(sku, { user, signal }) {
      const isFirst = !events.includes(sku);
      events.push(sku);
      if (sku === "flaky" && isFirst) throw new RpcError("unavailable", "Try again");
      if (sku === "slow") await once(signal, "abort").then(() => events.push("aborted"));
      return `${sku} for ${callerContext.getStore() ?? user}`;
    },
  });
  t.after(() => server.close({ graceMs: 0 }));
  return { server, events };
}

async function start(t: TestContext, env: object, inventoryModule?: object): Promise<Untyped> {
  let code = replaced(codeBlock("docs/system-designs.md", "// inventory-client.ts"), /import .*contract.ts";/, "");
  code = replaced(code, 'import("./inventory-server.ts")', "inventoryModule");
  const recipe = await importCode<Untyped>(code, { given: { Inventory, inventoryModule, process: { env } } });
  t.after(() => recipe.client.close({ graceMs: 0 }));
  return recipe;
}

for (const when of ["before", "after"]) {
  test(`${when} the split, calls have their own users, retries and cancellation, but not the caller's context`, async (t) => {
    const { server, events } = createModule(t);
    const { inventory } = await (when === "before"
      ? start(t, {}, { server })
      : start(t, { INVENTORY: await listen(t, server) }));
    const calls = ["ada", "bob"].map((user) => callerContext.run("leaked", () => inventory.find("tea", bearer(user))));
    assert.deepEqual(await Promise.all(calls), ["tea for ada", "tea for bob"]);
    assert.equal(await inventory.find("flaky", bearer("ada")), "flaky for ada");

    const controller = new AbortController();
    const slow = failure(inventory.find("slow", { ...bearer("ada"), signal: controller.signal }));
    await until(() => events.includes("slow"));
    controller.abort();
    assert.equal((await slow).code, "cancelled");
    await until(() => events.includes("aborted"));
  });
}

test("after the split, the client outlasts a restart of the module", async (t) => {
  const { server } = createModule(t);
  const port = await freePort();
  const { inventory } = await start(t, { INVENTORY: await listen(t, server, port) });
  await inventory.find("tea", bearer("ada"));
  await server.close();
  await listen(t, createModule(t).server, port);
  assert.equal(await inventory.find("tea", bearer("bob")), "tea for bob");
});
