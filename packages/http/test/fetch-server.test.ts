/* The fetch client against a real server, on its own port and as a fetch handler. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { bytes, date, string, struct, u32, u64 } from "@pipit/codec";
import { type CallEnd, oneway, serverStream, service, unary } from "@pipit/core";
import { createServer, memoryReplyStore } from "@pipit/server";
import * as z from "zod";
import { createFetchClient } from "../src/client.ts";
import { http, httpHandler } from "../src/index.ts";

const Item = struct({ id: u64, at: date, data: bytes });
const errors = { "sold out": struct({ id: u64 }) };
const Shop = service("shop.Shop", {
  echo: unary(Item, Item),
  fail: unary(u64, string, { errors }),
  pay: unary(struct({}), u32, { idempotency: "once" }),
  zod: unary(z.object({ name: z.string().min(1) }), z.void()),
  log: oneway(string),
  count: serverStream(u32, u32, { errors }),
  watch: serverStream(struct({}), string),
});

for (const way of ["port", "fetch handler"]) {
  test(`the fetch client calls a server [${way}]`, async () => {
    const events = new EventTarget();
    let payments = 0;
    const strict = { except: ["authentication"] } as const;
    await using server = createServer({ strict, replyStore: memoryReplyStore() }).handle(Shop, {
      echo(item, { metadata, replyMetadata, trailers }) {
        replyMetadata.set("tenant", metadata.text("tenant") ?? "");
        trailers.set("id-bin", metadata.get("id-bin") ?? "");
        return item;
      },
      fail: (id, { error }) => Promise.reject(error("sold out", { id })),
      pay: () => ++payments,
      zod() {},
      log: (name) => void events.dispatchEvent(new Event(name)),
      *count(n, { error }) {
        for (let i = 0; i < n; i++) yield i;
        throw error("sold out", { id: 1n });
      },
      async *watch(_, { signal }) {
        signal.addEventListener("abort", () => events.dispatchEvent(new Event("cancelled")));
        yield "first";
        await new Promise(() => undefined);
      },
    });
    const rpc = way === "port" ? undefined : httpHandler(server);
    const { port } = rpc ? { port: 80 } : await server.listen({ port: 0, host: "127.0.0.1", transport: http() });
    const fetch = rpc && ((url: string, init: RequestInit) => rpc.fetch(new Request(url, init)));
    const options = { url: `http://127.0.0.1:${port}`, headers: { tenant: "acme" }, fetch, timeoutMs: 120_000 };
    const shop = createFetchClient(Shop, options);

    const item = { id: 2n ** 63n, at: new Date(5), data: new Uint8Array(1_000_000).fill(7) };
    const ends: CallEnd[] = [];
    const metadata = { "id-bin": Uint8Array.of(255) };
    assert.deepEqual(await shop.echo(item, { metadata, onEnd: (end) => ends.push(end) }), item);
    assert.deepEqual(
      [ends[0]?.metadata?.get("tenant"), ends[0]?.trailers?.get("id-bin")],
      ["acme", Uint8Array.of(255)],
    );

    await assert.rejects(shop.fail(7n), { error: "sold out", data: { id: 7n }, handled: "yes" });
    const key = { idempotencyKey: crypto.randomUUID() };
    assert.deepEqual([await shop.pay({}, key), await shop.pay({}, key), await shop.pay()], [1, 1, 2]);
    assert.equal(await shop.zod({ name: "a" }), undefined);
    await assert.rejects(shop.zod({ name: "" }), { code: "invalid_argument", message: /\$\.name/, handled: "no" });
    await Promise.all([once(events, "logged"), shop.log("logged")]);
    const missing = createFetchClient(service(Shop.name, { other: unary() }), options);
    await assert.rejects(missing.other(1), { code: "unimplemented", handled: "no" });

    let count = 0;
    const readAll = async (): Promise<void> => {
      for await (const n of shop.count(2000)) assert.equal(n, count++);
    };
    await assert.rejects(readAll, { error: "sold out", data: { id: 1n } });
    assert.equal(count, 2000);
    const cancelled = once(events, "cancelled");
    for await (const _ of shop.watch()) break;
    await cancelled;
  });
}
