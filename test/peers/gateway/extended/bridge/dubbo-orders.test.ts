// What passes `forward` when a Java provider trusts its callers, and is newer than the gateway's contract.
import { host } from "../../../../../packages/dubbo/peers/own-network.ts";
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, type CallEnd, enumeration, i32, RpcError, service, string, struct, tuple, unary } from "pipit";
import { dubbo, type DubboOptions } from "pipit/dubbo";
import * as z from "zod";
import { freePort } from "../../../../../tooling/free-port.ts";
import { replaced } from "../../../../../tooling/manual.ts";
import { JavaPeer } from "../../../../../packages/dubbo/peers/java-peer.ts";
import type { Untyped } from "../../../../recipes/support.ts";
import { type Bridge, failureOf, type GatewayOptions, startBridge } from "./bridge.ts";
import { generateEdited } from "./contracts.ts";
import { dubboProviders } from "./dubbo-providers.ts";

const name = "org.acme.Orders";
const { Orders, idl } = await generateEdited(
  "packages/dubbo/peers/java/org/acme/Orders.java",
  (source) => replaced(source, "PAID, REFUNDED", "PAID"),
  [name],
);

/** The faults of `OrdersImpl.fail`, and the names that they have as errors of `failDeclared`. */
const faults = {
  sql: "sql",
  file: "fileNotFound",
  nio: "noSuchFile",
  network: "connect",
  library: "runtime",
  unchecked: "runtime",
  wrapped: "exception",
  quoted: "exception",
  "illegal state": undefined,
};

/** Triple separates the arguments from the attachments, so the provider itself refuses a surplus one. */
const tripleRefusal = /(?<!500 )Internal Server Error|Server error|not found of service/;

const price = { value: "12.30" };
const malformed = { value: "12,30" };
const Filter = struct({ user: string });
/** Each has one argument more than Java's `list()` and `find(int)`. */
const withSurplus = { list: unary(Filter, string), find: unary(tuple([i32, Filter]), string) };
const overloads = { list: [], find: ["int"] };
const bob = { user: "bob" };

for (const { version, scheme, protocol } of dubboProviders) {
  test(`a gateway guards Dubbo ${version} over ${scheme}://`, { timeout: 300_000 }, async (t) => {
    const java = new JavaPeer({ version });
    t.after(() => java.stop());
    const port = await freePort();
    await java.ask(`provide-orders ${scheme} ${port}`);

    /** Starts a gateway at which Ann has signed in. By default, it passes no reply metadata. */
    async function start(
      contract: Untyped,
      options: GatewayOptions & Pick<DubboOptions, "overloads"> = {},
    ): Promise<Bridge & { readonly page: Untyped }> {
      const client = { target: `${host}:${port}`, transport: dubbo({ protocol, overloads: options.overloads }) };
      const forwarding = { metadata: () => ({ user: "ann" }), ...(options.forwarding ?? { replyMetadata: [] }) };
      const started = await startBridge(t, [contract], client, { ...options, forwarding });
      return { ...started, page: started.pages[0] };
    }

    const bridge = await start(Orders);
    const orders = bridge.page;
    t.beforeEach(async () => {
      await orders.takeCalls();
      bridge.takeLog();
    });

    for (const [kind, declared] of Object.entries(faults)) {
      await t.test(`the text of a fault is only logged, whether or not its class is declared: ${kind}`, async () => {
        const own = await start(Orders);
        await failureOf(own.page.fail(kind));
        assert.match(own.takeLog(), /PRIVATE/);
        assert.equal((await failureOf(own.page.failDeclared(kind))).error, declared);
        assert.match(own.takeLog(), /PRIVATE/);
        own.assertNotSent([/PRIVATE/]);
        own.assertNoTraces();
      });
    }

    await t.test("the text of a plain Exception is only logged, whatever it says", async () => {
      for (const kind of ["answer", "answer with a cause"]) {
        assert.equal((await failureOf(orders.fail(kind))).error, "exception");
        assert.match(bridge.takeLog(), /Sold out/);
      }
      bridge.assertNotSent([/PRIVATE/, /Sold out/]);
    });

    await t.test("listed attachments pass", async () => {
      const { page } = await start(Orders, { forwarding: { replyMetadata: ["receipt", "shard"] } });
      const received = await place(page);
      assert.deepEqual([received("receipt"), received("shard")], ["r-1", "PRIVATE-3"]);
      assert.deepEqual(await orders.takeCalls(), ["place(12.30) as ann"]);
    });

    await t.test("a listed attachment in Chinese is not dropped silently", async () => {
      const { page } = await start(Orders, { forwarding: { replyMetadata: ["warehouse"] } });
      // Over Triple, Java itself replaces the characters that a header cannot hold.
      const warehouse = decodeURIComponent((await place(page))("warehouse") ?? "");
      assert.equal(warehouse, protocol === "triple" ? "??" : "北京");
      assert.deepEqual(await orders.takeCalls(), ["place(12.30) as ann"]);
    });

    await t.test("only the attachments in replyMetadata pass", async () => {
      const own = await start(Orders, { forwarding: { replyMetadata: ["receipt"] } });
      assert.equal((await place(own.page))("receipt"), "r-1");
      own.assertNotSent([/PRIVATE|shard|warehouse/]);
    });

    await t.test("an attachment does not change the gateway's CORS header", async () => {
      const [header, origin] = ["access-control-allow-origin", "https://shop.example"];
      const { page } = await start(Orders, { forwarding: { replyMetadata: [header] }, http: { origins: [origin] } });
      assert.equal((await place(page, { origin }))(header), origin);
    });

    await t.test("an argument that the signature has is no attachment", async () => {
      assert.equal(await orders.listWithMap(bob), "list({user=bob}) as ann");
    });

    await t.test("a call with an argument beyond a generated signature does not run", async () => {
      const own = await start(service(name, withSurplus, { idl }));
      const refusal = protocol === "triple" ? tripleRefusal : /but the Java method is/;
      await own.assertHidden(() => own.page.list(bob), refusal);
      await own.assertHidden(() => own.page.find([7, bob]), refusal);
      assert.deepEqual(await orders.takeCalls(), []);
    });

    await t.test("a surplus argument that is empty, or beyond overloads, does not change the user", async () => {
      const given = await start(service(name, withSurplus), { overloads });
      const empty = await start(service(name, { list: unary(z.object({}), string) }, { idl }));
      for (const [own, method, request, expected] of [
        [given, "list", bob, "list() as ann"],
        [given, "find", [7, bob], "find(7) as ann"],
        [empty, "list", {}, "list() as ann"],
      ] as const) {
        if (protocol === "triple") await own.assertHidden(() => own.page[method](request), tripleRefusal);
        else assert.equal(await own.page[method](request), expected);
        assert.deepEqual(await orders.takeCalls(), protocol === "triple" ? [] : [expected]);
      }
    });

    await t.test("the attachments do not take the place of a missing argument", async () => {
      const { page } = await start(service(name, { listWithMap: unary(struct({}), string) }, { idl }));
      await failureOf(page.listWithMap());
      assert.deepEqual(await orders.takeCalls(), []);
    });

    await t.test(
      "a new enum constant fails a reply, unless it is declared as a string or with a fallback",
      async () => {
        await bridge.assertHidden(() => orders.states(), /REFUNDED/, "internal");
        const withFallback = enumeration(["PAID", "OTHER"], { fallback: "OTHER" });
        for (const [type, expected] of [
          [string, "REFUNDED"],
          [withFallback, "OTHER"],
        ] as const) {
          for (const options of [{}, { idl }]) {
            const { page } = await start(service(name, { states: unary(struct({}), array(type)) }, options));
            assert.deepEqual(await page.states(), ["PAID", expected]);
          }
        }
      },
    );

    await t.test(
      "a malformed BigDecimal is a fault that never reaches Java, unless the gateway checks it",
      async () => {
        await bridge.assertHidden(() => orders.place(malformed), /expected java.math.BigDecimal/);
        assert.deepEqual(await orders.takeCalls(), []);
        const Price = z.object({ value: z.string().regex(/^\d+(\.\d+)?$/) });
        const { page } = await start(Orders, {
          interceptor(request, next) {
            if (!request.streaming && Price.safeParse(request.message).success) return next(request);
            throw new RpcError("invalid_argument", "The price is malformed");
          },
        });
        await assert.rejects(page.place(malformed), { code: "invalid_argument", message: /price/ });
        await place(page);
        assert.deepEqual(await orders.takeCalls(), ["place(12.30) as ann"]);
      },
    );

    await t.test(
      "only Dubbo 2.7 takes the field after an undecodable one for the attachments, as the manual warns",
      async () => {
        // Java's enum has no `LOST`.
        const State = enumeration(["PAID", "LOST"], { name: `${name}$State` });
        const Form = struct({ state: State, filter: Filter }, { name: "org.acme.Form" });
        const { page } = await start(service(name, { listWithMap: unary(Form, string) }, { idl }));
        await Promise.allSettled([page.listWithMap({ state: "LOST", filter: bob })]);
        assert.deepEqual(await orders.takeCalls(), version === "2.7" ? ["list(null) as bob"] : []);
        assert.match(await page.listWithMap({ state: "PAID", filter: bob }), / as ann$/);
      },
    );
  });
}

/** Places an order, and returns a function that reads a header or trailer of the reply. */
async function place(page: Untyped, metadata = {}): Promise<(name: string) => string | undefined> {
  let end: CallEnd | undefined;
  assert.deepEqual(await page.place(price, { metadata, onEnd: (ended: CallEnd) => (end = ended) }), price);
  return (key) => end?.metadata?.text(key) ?? end?.trailers?.text(key);
}
