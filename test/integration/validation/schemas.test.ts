import assert from "node:assert/strict";
import { array, bytes, clientStream, isRpcError, serverStream, service, string, struct, unary } from "pipit";
import * as v from "valibot";
import { z } from "zod";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { collect, failure } from "../../../packages/conformance/test/support/outcome.ts";

holdsEverywhere((it) => {
  it("with Zod and Valibot schemas, the receiver validates each message and gets the output type", async (world) => {
    const Zod = service("schemas.Zod", {
      shout: unary(
        z.object({
          text: z
            .string()
            .min(1)
            .transform((text) => text.toUpperCase()),
        }),
        z.object({ text: z.string() }),
      ),
    });
    const Valibot = service("schemas.Valibot", {
      count: unary(v.object({ text: v.pipe(v.string(), v.minLength(1)) }), v.object({ count: v.number() })),
      wrong: unary(v.object({}), v.object({ count: v.pipe(v.number(), v.minValue(10)) })),
    });
    const server = world
      .server()
      .handle(Zod, { shout: ({ text }) => ({ text }) })
      .handle(Valibot, { count: ({ text }) => ({ count: text.length }), wrong: () => ({ count: 1 }) });
    const client = world.client(await world.listen(server));
    assert.deepEqual(await world.run(client.call(Zod.methods.shout, { text: "hey" })), { text: "HEY" });
    assert.deepEqual(await world.run(client.call(Valibot.methods.count, { text: "four" })), { count: 4 });
    const bad = await world.run(failure(client.call(Zod.methods.shout, { text: "" })));
    assert.equal(bad.code, "invalid_argument");
    assert.match(bad.message, /\$\.text/);
    const reply = await world.run(failure(client.call(Valibot.methods.wrong, {})));
    assert.equal(reply.code, "internal");
  });

  it("with a Standard Schema, each item of a stream and the data of declared errors are validated too", async (world) => {
    const Loud = z.object({
      text: z
        .string()
        .min(1)
        .transform((text) => text.toUpperCase()),
    });
    const Streams = service("schemas.Streams", {
      items: serverStream(Loud, Loud),
      sum: clientStream(Loud, Loud, { errors: { full: Loud } }),
    });
    const server = world.server().handle(Streams, {
      *items({ text }) {
        yield { text: `${text}b` };
        yield { text: "" };
      },
      async sum(requests, context) {
        let sum = "";
        for await (const { text } of requests) sum += text;
        throw context.error("full", { text: `${sum}c` });
      },
    });
    const { items, sum } = world.client(await world.listen(server)).service(Streams);
    const replies = await world.run(collect(items({ text: "a" })));
    assert.deepEqual([replies.items, replies.error?.code], [[{ text: "AB" }], "internal"]);
    const declared = await world.run(failure(sum([{ text: "a" }, { text: "b" }])));
    assert.deepEqual([declared.error, declared.data], ["full", { text: "ABC" }]);
    assert.equal((await world.run(failure(sum([{ text: "a" }, { text: "" }])))).code, "invalid_argument");
  });

  it("a declared error whose data are too long arrives with its name, and reading them throws", async (world) => {
    const Stock = service("schemas.Stock", {
      order: unary(struct({}), struct({}), { errors: { missing: struct({ ids: array(string) }) } }),
    });
    let count = 1;
    const server = world.server().handle(Stock, {
      order(_request, context) {
        throw context.error("missing", { ids: Array.from({ length: count }, () => "x".repeat(1000)) });
      },
    });
    const client = world.client(await world.listen(server));
    for (count of [60, 70]) {
      const error = await world.run(failure(client.call(Stock.methods.order, {})));
      assert.ok(isRpcError(error, Stock.methods.order));
      assert.equal(error.error, "missing");
      if (count === 60) assert.equal(error.data.ids.length, 60);
      else assert.throws(() => error.data, /The data of the error "missing" was not sent: it exceeds 65536 bytes/);
    }
  });

  it("a handler may transfer the buffer of its request, and other calls keep theirs", async (world) => {
    const Files = service("schemas.Files", { store: unary(bytes, string) });
    const server = world.server().handle(Files, {
      store(data) {
        const [length, last] = [data.length, data.at(-1)];
        structuredClone(data, { transfer: [data.buffer as ArrayBuffer] });
        return `${length} ${last}`;
      },
    });
    const client = world.client(await world.listen(server));
    const sizes = [10, 60_000, 5000, 62_000, 10, 100_000, 20];
    const replies = await world.run(
      Promise.all(sizes.map((size, i) => client.call(Files.methods.store, new Uint8Array(size).fill(i)))),
    );
    assert.deepEqual(
      replies,
      sizes.map((size, i) => `${size} ${i}`),
    );
  });

  it("a method without schemas carries any value", async (world) => {
    const Loose = service("schemas.Loose", { echo: unary<unknown, unknown>() });
    const server = world.server().handle(Loose, { echo: (value) => value });
    const client = world.client(await world.listen(server));
    const values = [null, 1.5, "text", [1, [2]], { a: { b: new Uint8Array([1, 2]) } }, 2n ** 60n, new Map([[1, "x"]])];
    for (const value of values) assert.deepEqual(await world.run(client.call(Loose.methods.echo, value)), value);
  });
});
