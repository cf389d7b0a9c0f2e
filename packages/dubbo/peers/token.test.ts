// The manual's gateway and provider setting for Dubbo 2.7, as printed. That release keeps reading a request after a value
// that it cannot decode.
import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { inspect } from "node:util";
import { dubbo } from "@pipit/dubbo";
import {
  array,
  createClient,
  createServer,
  enumeration,
  forward,
  nullable,
  record,
  service,
  string,
  struct,
  unary,
} from "pipit";
import { freePort } from "../../../tooling/free-port.ts";
import { importCode } from "../../../tooling/import-code.ts";
import { codeBlock } from "../../../tooling/manual.ts";
import { JavaPeer } from "./java-peer.ts";

const timeout = 300_000;
const [setting = "", token = ""] = codeBlock("docs/dubbo.md", "YOUR-RANDOM-SECRET").trim().split("=");

/** Java's enum has no `NEW`. */
const Status = enumeration(["ACTIVE", "NEW"], { name: "org.acme.Status" });
const Tags = array(nullable(string), { name: "java.util.TreeSet" });
const notes = record(string);

const Orders = service("org.acme.Orders", {
  byStatus: unary(struct({ status: Status, notes }, { name: "org.acme.ByStatus" }), string),
  byTags: unary(struct({ tags: Tags, notes }, { name: "org.acme.ByTags" }), string),
  endingInStatus: unary(struct({ status: Status }, { name: "org.acme.EndingInStatus" }), string),
  takeCalls: unary(struct({}), array(string)),
});
const list = "list(java.util.Map)";
const overloads = { byStatus: list, byTags: list, endingInStatus: list, takeCalls: [] };

test("without a token, each value that Dubbo 2.7 cannot decode changes the user", { timeout }, async (t) => {
  const { orders, undecodableCalls } = await startGateway(t, {});
  for (const call of undecodableCalls({ user: "bob" })) {
    await call();
    assert.deepEqual(await orders.takeCalls({}), ["list(null) as bob"]);
  }
});

test("with the manual's token", { timeout }, async (t) => {
  const { orders, undecodableCalls, logged } = await startGateway(t, { [setting]: token });

  await t.test("no such call runs, and its caller does not learn the token", async () => {
    for (const call of [{ user: "bob" }, { user: "bob", token: "wrong" }].flatMap(undecodableCalls)) {
      await assert.rejects(call, (error) => !inspect(error, { depth: null }).includes(token));
      assert.match(logged.splice(0).join("\n"), /Invalid token/);
      assert.deepEqual(await orders.takeCalls({}), []);
    }
  });

  await t.test("valid calls of two users run as those users", async () => {
    const notes = { user: "bob" };
    const replies = await Promise.all([
      orders.byStatus({ status: "ACTIVE", notes }, { metadata: { session: "cy" } }),
      orders.byTags({ tags: ["gift"], notes }),
    ]);
    assert.deepEqual(
      replies.map((reply) => reply.split(" as ")[1]),
      ["cy", "ann"],
    );
  });

  await t.test("an undecodable value at the end of a request still arrives as null", async () => {
    await orders.takeCalls({});
    await orders.endingInStatus({ status: "NEW" });
    assert.deepEqual(await orders.takeCalls({}), ["list(null) as ann"]);
  });
});

/** Starts a provider with these settings, and the manual's gateway, at which Ann is the default user. */
async function startGateway(t: TestContext, settings: Record<string, string>) {
  const java = new JavaPeer({ version: "2.7", settings });
  t.after(() => java.stop());
  const javaPort = await freePort();
  await java.ask(`provide-orders dubbo ${javaPort}`);

  const logged: unknown[] = [];
  const backend = createClient({ target: `${host}:${javaPort}`, transport: dubbo({ protocol: "dubbo", overloads }) });
  const gateway = createServer({
    identify: ({ metadata }) => ({ id: metadata.text("session") ?? "ann" }),
    onError: (error) => void logged.push(error),
  });
  const given = { gateway, backend, forward, Orders, token };
  await importCode(codeBlock("docs/dubbo.md", "forward(backend"), { given });
  const { port } = await gateway.listen({ host });
  const client = createClient({ target: `${host}:${port}`, defaults: { timeoutMs: 60_000 } });
  t.after(() => Promise.all([client, gateway, backend].map((each) => each.close({ graceMs: 0 }))));

  const orders = client.service(Orders);
  const undecodableCalls = (notes: Record<string, string>) => [
    () => orders.byStatus({ status: "NEW", notes }),
    () => orders.byTags({ tags: [null], notes }),
  ];
  return { orders, undecodableCalls, logged };
}
