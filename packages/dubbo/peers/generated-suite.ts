import { host } from "./own-network.ts"; // before everything else
import assert from "node:assert/strict";
import { test } from "node:test";
import { dubbo } from "@pipit/dubbo";
import { createClient, createServer } from "pipit";
import type { DubboVersion, JavaPeer } from "./java-peer.ts";
import { Shop } from "./shop.gen.ts";

const timeout = 60_000;

/** Calls and serves `org.acme.shop.Shop` with the module that `pipit generate` wrote, and no options. */
export function generatedSuite(
  java: JavaPeer,
  protocol: "dubbo" | "triple",
  port: number,
  version: DubboVersion,
): void {
  const scheme = protocol === "triple" ? "tri" : protocol;

  test(`a generated contract calls a provider and serves a consumer over ${protocol}`, { timeout }, async (t) => {
    await java.ask(`provide-shop ${scheme} ${port}`);
    const client = createClient({
      target: `${host}:${port}`,
      transport: dubbo({ protocol }),
      defaults: { timeoutMs: timeout },
    });
    t.after(() => client.close());
    const shop = client.service(Shop);
    // What Java reports when no Pipit process is involved.
    const expected = await java.ask("call-shop local");

    await t.test("generics, inheritance, overloads and futures", async () => {
      assert.equal((await shop.get(2n ** 63n - 1n))?.id, 2n ** 63n - 1n);
      assert.equal(await shop.get(null), null);
      assert.equal(await shop.save({ id: 7 }), 7n);
      const page = (await shop.search({ text: "tea", limit: 3 }))?.data;
      assert.deepEqual([page?.total, page?.items?.[0]?.id, page?.items?.[1]], [3n, 1n, null]);
      assert.equal(await shop.describe(7), "long 7");
      assert.equal(await shop.describeWithString("seven"), "text seven");
      assert.equal(
        await shop.describeWithIntArrayAndList([[1], [{ type: "Card", value: { number: "42" } }]]),
        "int[][Integer[1]] ArrayList[Card[number=String[42], cents=Integer[0]]]",
      );
      assert.deepEqual(await shop.tags({ data: ["b", "a"] }), { data: ["a", "b"] });
      assert.deepEqual(await shop.then_({}), {});
      // Dubbo 2 cannot read records.
      if (version !== "2.7") assert.deepEqual(await shop.mirror({ x: 1 }), { x: -1n, y: 0, label: null });
    });

    await t.test("a subclass of a declared exception arrives with its fields", async () => {
      await assert.rejects(shop.search({}), { error: "closed", data: { code: 7, until: "Monday" } });
    });

    const noCredit = { code: 400_123, balance: { value: "9.90" } };
    await t.test("an unchecked exception arrives with its fields, whether or not it is declared", async () => {
      await assert.rejects(shop.describe(-1), { error: "noCredit", data: noCredit });
      const data = { code: 429_001, limit: 5n, state: { name: "PAID" }, query: { text: null, limit: 0 } };
      await assert.rejects(shop.describe(-2), { code: "unknown", message: /QuotaException: Over quota/, data });
    });

    await t.test("omitted fields have the values of their initializers, and null stays null", async () => {
      const initial = await shop.inspectFilter(null);
      assert.match(initial ?? "", /pageSize=Integer\[50\]/);
      assert.equal(await shop.inspectFilter({}), initial);
      const filter = await shop.clearSort([{ pageSize: 0, state: null }, null]);
      assert.deepEqual([filter?.pageSize, filter?.state, filter?.sort, filter?.page], [0, null, null, 2]);
    });

    await t.test("a misspelt field is an error", async () => {
      // @ts-expect-error the field is `limit`
      await assert.rejects(shop.search({ limt: 3 }), { code: "invalid_argument", message: /limt.*limit/ });
    });

    await t.test("all that Java sends is read, and written back unchanged", async () => {
      const order = await shop.sample({});
      assert.ok(order !== null);
      const { id, big, owner, state, isPaid, URL, price, due, payments, extra } = order;
      assert.deepEqual(
        [id, big, owner, state, isPaid, URL, price?.value, due?.value, extra?.["$null"]],
        [
          -(2n ** 63n),
          2n ** 63n - 1n,
          "Ann",
          "NEWER_STATE",
          true,
          "here",
          "12.30",
          "2024-02-29T01:02:03.000000004",
          1n,
        ],
      );
      assert.deepEqual(
        payments?.map((payment) => payment?.type),
        ["Card", "$unknown", undefined],
      );
      assert.equal(`inspect: ${await shop.inspect(order)}`, expected.at(-1));
      const changed = await shop.inspect({ ...order, URL: "there", anything: null });
      assert.equal(`inspect: ${changed}`, expected.at(-1)?.replace("[here]", "[there]").replace("Double[6.0]", "null"));
    });

    await t.test("a Java consumer gets the same results through a generated server", async () => {
      const server = createServer().handle(Shop, {
        get: (id) => shop.get(id),
        save: (order) => shop.save(order),
        search(_query, { error }) {
          throw error("closed", { code: 7, until: "Monday" });
        },
        describe(number, { error }) {
          if (number === -1n) throw error("noCredit", noCredit);
          return shop.describe(number);
        },
        describeWithString: (text) => shop.describeWithString(text),
        describeWithIntArrayAndList: (request) => shop.describeWithIntArrayAndList(request),
        tags: (given) => ({ data: given?.data?.toReversed() ?? null }),
        sample: () => null,
        inspect: (order) => shop.inspect(order),
        inspectFilter: (filter) => shop.inspectFilter(filter),
        clearSort: (request) => shop.clearSort(request),
        mirror: (point) => point,
        same: (value) => value,
        then_: () => ({}),
      });
      t.after(() => server.close());
      const address = await server.listen({ transport: dubbo({ protocol }) });
      assert.deepEqual(await java.ask(`call-shop ${scheme}://${host}:${address.port}`), expected);
    });
  });
}
