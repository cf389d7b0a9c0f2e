// The request ids of docs/logging.md, as printed, with pino. Two copies of the recipe call each other.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { observeProcess, serverStream, service, string, unary } from "pipit";
import { importCode } from "../../../../tooling/import-code.ts";
import { codeBlock, replaced } from "../../../../tooling/manual.ts";
import { until } from "../../../../tooling/until.ts";
import { connect, listen, type Untyped } from "../../../recipes/support.ts";
import { failure } from "../../../../packages/conformance/test/support/outcome.ts";

const Shop = service("test.Shop", {
  buy: unary(string, string),
  fail: unary(string, string),
  watch: serverStream(string, string),
});

async function start(t: TestContext) {
  const lines: Untyped[] = [];
  const destination = { write: (line: string) => lines.push(JSON.parse(line)) };
  async function load(target: string) {
    const printed = codeBlock("docs/logging.md", 'import pino from "pino"');
    const code = replaced(replaced(printed, /(pino\(.*)\);/, "$1, destination);"), "127.0.0.1:50051", target);
    const options = { libraries: process.env["RECIPES"], given: { destination }, exports: ["log"] };
    const recipe = await importCode<Untyped>(code, options);
    t.after(() => recipe.client.close({ graceMs: 0 }));
    return recipe;
  }
  // The backend's client makes no call.
  const backend = await load("127.0.0.1:1");
  backend.server.handle(Shop, {
    buy(item: string) {
      backend.log.info(`backend ${item}`);
      return item;
    },
    fail() {
      throw new Error("Out of tea");
    },
    *watch() {},
  });
  const backendAddress = await listen(t, backend.server);
  const gateway = await load(backendAddress);
  const stock = gateway.client.service(Shop);
  gateway.server.handle(Shop, {
    async buy(item: string) {
      await nextTurn();
      gateway.log.info(`gateway ${item}`);
      return stock.buy(item);
    },
    fail: () => stock.fail(""),
    async *watch(item: string, { signal }: Untyped) {
      signal.addEventListener("abort", () => gateway.log.info(`cancelled ${item}`));
      yield await stock.buy(item);
      await new Promise((resolve) => signal.addEventListener("abort", resolve));
    },
  });
  const idsOf = (item: string) => lines.filter(({ msg }) => msg.endsWith(item)).map(({ requestId }) => requestId);
  return { lines, idsOf, shop: connect(t, await listen(t, gateway.server)).service(Shop) };
}

const withId = (id: string) => ({ metadata: { "x-request-id": id } });

test("concurrent calls each keep one id in the logs of both services", async (t) => {
  const { shop, idsOf } = await start(t);
  await Promise.all([
    shop.buy("tea", withId("ada-1")),
    shop.buy("cup", withId("bob-1")),
    shop.buy("pot"),
    shop.buy("jug"),
  ]);
  assert.deepEqual(idsOf("tea"), ["ada-1", "ada-1"]);
  assert.deepEqual(idsOf("cup"), ["bob-1", "bob-1"]);
  const [created] = idsOf("pot");
  assert.match(created, /^[\da-f-]{36}$/);
  assert.deepEqual(idsOf("pot"), [created, created]);
  assert.notEqual(idsOf("jug")[0], created);
});

test("an id that is long or not plain is replaced, in both services", async (t) => {
  const { shop, idsOf } = await start(t);
  for (const [item, id] of Object.entries({ tea: "é", cup: "x".repeat(7000), pot: " a", jug: "" })) {
    await shop.buy(item, withId(id));
    const [created] = idsOf(item);
    assert.match(created, /^[\da-f-]{36}$/);
    assert.deepEqual(idsOf(item), [created, created]);
  }
});

test("a stream keeps its id until it is cancelled", async (t) => {
  const { shop, idsOf } = await start(t);
  const stream = shop.watch("tea", withId("ada-1"))[Symbol.asyncIterator]();
  await stream.next();
  await shop.buy("cup", withId("bob-1"));
  await stream.return?.();
  await until(() => idsOf("tea").length === 2);
  assert.deepEqual(idsOf("tea"), ["ada-1", "ada-1"]);
});

test("a failure is logged by both services, with the request id, the error id and the method's name only", async (t) => {
  const { shop, lines } = await start(t);
  const error = await failure(shop.fail("", withId("ada-1")));
  assert.equal(lines.length, 2);
  for (const { requestId, method, peer } of lines) {
    assert.deepEqual([requestId, method], ["ada-1", "test.Shop/fail"]);
    assert.match(peer, /^127\.0\.0\.1:\d+$/);
  }
  const [inBackend, inGateway] = lines;
  assert.match(inBackend.err.stack, /^Error: Out of tea/);
  assert.ok(inGateway.err.message.includes(inBackend.id));
  assert.ok(error.message.includes(inGateway.id));
});

test("an observer of the process works beside the recipe's", async (t) => {
  const ended: string[] = [];
  t.after(observeProcess({ serverCall: () => ({ onEnd: ({ method }) => ended.push(method.name) }) }));
  const { shop, idsOf } = await start(t);
  await shop.buy("tea", withId("ada-1"));
  assert.deepEqual(idsOf("tea"), ["ada-1", "ada-1"]);
  assert.deepEqual(ended, ["buy", "buy"]);
});
