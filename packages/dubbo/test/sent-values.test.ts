// What a call sends for values that Java lacks or would change. packages/dubbo/peers/values.test.ts uses real Java.
import assert from "node:assert/strict";
import { test, type TestContext } from "node:test";
import { createClient } from "@pipit/client";
import { any, checked, i32, int64String, nullable, optional, record, string, struct, tuple } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { dubbo, type DubboOptions } from "@pipit/dubbo";
import { createServer, memoryReplyStore } from "@pipit/server";
import * as v from "valibot";
import { z } from "zod";
import { z as z3 } from "zod/v3";

type Method = ReturnType<typeof unary>;

interface Setup {
  /** The client's method. Default: the server's. */
  readonly called?: unknown;
  /** The handler's result. Default: its request. */
  readonly reply?: unknown;
  readonly overloads?: DubboOptions["overloads"];
}

for (const protocol of ["dubbo", "triple"] as const) {
  /** Serves one method. Returns its caller, the requests that have reached its handler, and the logged errors. */
  async function start(t: TestContext, served: unknown, { called = served, reply, overloads }: Setup = {}) {
    const contractOf = (method: unknown) => service("org.acme.Shop", { run: method as Method });
    const [received, logged]: [unknown[], unknown[]] = [[], []];
    const server = createServer({ replyStore: memoryReplyStore(), onError: (error) => void logged.push(error) }).handle(
      contractOf(served),
      {
        run(request) {
          received.push(request);
          return reply ?? request;
        },
      },
    );
    const { port } = await server.listen({ transport: dubbo({ protocol }) });
    const client = createClient({ target: `127.0.0.1:${port}`, transport: dubbo({ protocol, overloads }) });
    t.after(() => Promise.all([client.close(), server.close({ graceMs: 0 })]));
    return { run: client.service(contractOf(called)).run, received, logged };
  }

  test(`over ${protocol}, an undefined property is absent in requests and replies`, async (t) => {
    const Patch = z.object({ name: z.string(), email: z.string().nullish(), age: z.int().optional() });
    const sent = { name: "Ada", email: undefined, age: undefined };
    for (const type of [Patch, any, record(any)]) {
      const { run, received } = await start(t, unary(type, type), { reply: sent });
      assert.deepEqual([await run(sent), ...received], [{ name: "Ada" }, { name: "Ada" }]);
    }
  });

  test(`over ${protocol}, only an undefined property whose key the schema needs is sent as null`, async (t) => {
    const Row = z.object({ settings: z.unknown(), email: z.string().nullish(), more: z.unknown().optional() });
    const ValibotRow = v.object({ settings: v.unknown(), email: v.nullish(v.string()), more: v.optional(v.unknown()) });
    const sent = [Object.freeze({ settings: undefined, email: undefined, more: undefined })];
    for (const type of [z.array(Row), v.array(ValibotRow), checked(any, z.array(Row))]) {
      const { run, received } = await start(t, unary(type, type), { reply: sent });
      assert.deepEqual([await run(sent), ...received], [[{ settings: null }], [{ settings: null }]]);
    }
  });

  test(`over ${protocol}, undefined in a union with null is sent as null only if the schema needs the key`, async (t) => {
    const note = z.union([z.string(), z.null(), z.undefined()]);
    const valibotNote = v.union([v.string(), v.null(), v.undefined()]);
    const { run } = await start(t, unary(z.object({ note }), any));
    assert.equal(((await run({ note: undefined })) as { note?: unknown }).note ?? null, null);
    for (const [type, sent] of [
      [v.object({ note: valibotNote }), { note: null }],
      [v.object({ note: v.optional(valibotNote) }), {}],
      [v.object({ note: v.union([v.string(), v.undefined()]) }), {}],
      [z.object({ note: note.optional() }), {}],
      [z.object({ note: z.union([z.string().optional(), note]) }), {}],
      [z3.object({ note: z3.union([z3.string(), z3.null(), z3.undefined()]) }), {}],
    ]) {
      const echo = await start(t, unary(any, any), { called: unary(type as typeof note, any) });
      assert.deepEqual(await echo.run({ note: undefined }), sent);
    }
  });

  test(`over ${protocol}, a union's member or a preprocessor does not turn undefined into null`, async (t) => {
    const email = z.string().nullish();
    const Command = z.discriminatedUnion("type", [
      z.object({ type: z.literal("create"), email: z.unknown() }),
      z.object({ type: z.literal("update"), email }),
    ]);
    const Form = z.object({ type: z.string(), email: z.preprocess((text) => (text === "" ? null : text), email) });
    for (const type of [Command, Form]) {
      const { run } = await start(t, unary(any, any), { called: unary(type, any) });
      assert.deepEqual(await run({ type: "update", email: undefined }), { type: "update" });
    }
  });

  test(`over ${protocol}, a computed default does not make the retry of a once call another request`, async (t) => {
    let count = 0;
    const Order = struct({ id: optional(i32, { default: () => ++count }) });
    const { run, received } = await start(t, unary(Order, any, { idempotency: "once" }));
    const buy = () => run({}, { idempotencyKey: "order-7" });
    assert.deepEqual(await buy(), await buy());
    assert.equal(received.length, 1);
  });

  test(`over ${protocol}, a nullable field with a default fails the call before the handler runs`, async (t) => {
    const Plan = struct({ limit: optional(nullable(i32), { default: 10 }) });
    const refusal = /"limit" is nullable and has a default/;
    for (const method of [unary(Plan, any), unary(any, Plan), unary(any, any, { errors: { full: Plan } })]) {
      const asClient = await start(t, unary(any, any), { called: method });
      await assert.rejects(asClient.run({}), refusal);
      const asServer = await start(t, method, { called: unary(any, any) });
      await assert.rejects(asServer.run({}));
      assert.match(String(asServer.logged), refusal);
      assert.deepEqual([...asClient.received, ...asServer.received], []);
    }
  });

  test(`over ${protocol}, an argument that its Java parameter cannot hold is not sent`, async (t) => {
    for (const [type, held, refused] of [
      ["byte", [-128, 127], [128]],
      ["java.lang.Short", [32_767, null], [-32_769]],
      ["int", [-(2 ** 31), 5n], [2 ** 31, 2n ** 32n + 5n, 1.5, Number.NaN, null]],
      ["long", [2n ** 63n - 1n], [0.5, 2 ** 63]],
      ["float", [0.1, Infinity], [1e39]],
      ["double", [2n ** 53n], [2n ** 53n + 1n]],
      ["char", ["x"], ["", "xy", "😀"]],
      ["boolean", [false], [null]],
      ["int[][]", [null, [[1], null]], [[[2 ** 31]], [new Set([null])], [Uint32Array.of(2 ** 31)]]],
      ["byte[]", [Uint8Array.of(200)], [[200]]],
      ["java.lang.Object", [2 ** 40, null], []],
    ] as const) {
      const { run, received } = await start(t, unary(any, any), { overloads: { run: [type] } });
      for (const value of held) await run(value);
      for (const value of refused)
        await assert.rejects(run(value), { code: "invalid_argument", handled: "no", message: /expected a Java/ });
      assert.equal(received.length, held.length, type);
    }
  });

  test(`over ${protocol}, the refusal of an argument names its position`, async (t) => {
    const overloads = { run: ["java.lang.String", "int"] };
    const { run } = await start(t, unary(tuple([string, int64String]), any), { overloads });
    assert.deepEqual(await run(["4294967301", "5"]), ["4294967301", "5"]);
    await assert.rejects(run(["a", "4294967301"]), /\$\[1\]: expected a Java int/);
  });
}
