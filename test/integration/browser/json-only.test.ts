// Bundles under the `pipit-json-only` condition. `.size-limit.json` has the size budget.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { build } from "esbuild";
import { createServer } from "pipit";
import { type Infer, Reader, Writer } from "pipit/codec";
import { http } from "pipit/http";
import * as unbundled from "./json-only-page.ts";

const { outputFiles } = await build({
  entryPoints: [fileURLToPath(new URL("json-only-page.ts", import.meta.url))],
  conditions: ["pipit-source", "pipit-json-only"],
  bundle: true,
  format: "esm",
  write: false,
});
const source = Buffer.from(`${outputFiles[0]?.text}\n//# sourceURL=json-only-page.js`).toString("base64");
const page = (await import(`data:text/javascript;base64,${source}`)) as typeof unbundled;

const value: Infer<typeof unbundled.Everything> = {
  small: [1, 2, 3, 4, -1, -2, -3, -4, 0.5, Number.NaN],
  large: [2n ** 64n - 1n, -1n, 2n, -2n, "-3"],
  scalars: [true, "tea ☕", new Uint8Array([255]), crypto.randomUUID(), new Date(1000), { a: [1] }, "b"],
  collections: [new Set([1]), new Map([[1, "one"]]), { yes: true }, new Float64Array([1.5])],
  choices: ["b", 7, { type: "text", value: "c" }],
  nothing: null,
  tree: { children: [{ children: [] }] },
  message: { at: { seconds: 1n, nanos: 2 }, count: 0 },
  tags: ["new"],
};

test("under pipit-json-only, the fetch client works with every kind of schema", async () => {
  await using server = createServer().handle(unbundled.Shop, {
    echo: (request) => request,
    zod: (text) => text,
    checked: (text) => text,
    untyped: (request) => request,
    *count(n, { error }) {
      yield n;
      throw error("done", { total: 1n });
    },
  });
  const { port } = await server.listen({ port: 0, host: "127.0.0.1", transport: http() });
  const shop = page.createFetchClient(page.Shop, { url: `http://127.0.0.1:${port}` });

  assert.deepEqual(await shop.echo({ ...value, tags: undefined }), value);
  await assert.rejects(shop.echo({ ...value, nothing: 1 as never }), { message: /\$\.nothing: expected string/ });
  assert.deepEqual(await shop.untyped({ a: [1] }), { a: [1] });
  assert.deepEqual([await shop.zod("ab"), await shop.checked("abc")], ["AB", "ABC"]);
  const counts = shop.count(3)[Symbol.asyncIterator]();
  assert.deepEqual(await counts.next(), { done: false, value: 3 });
  await assert.rejects(counts.next(), { data: { total: 1n } });
});

test("under pipit-json-only, the binary methods throw an error that names the condition", () => {
  const { Everything } = page;
  const bytes = unbundled.Everything.encode(value);
  for (const use of [
    () => Everything.encode(value),
    () => Everything.encodeTo(new Writer(), value),
    () => Everything.decode(bytes),
    () => Everything.decodeFrom(new Reader(bytes)),
    () => Everything.is(value),
    () => Everything["~standard"].validate(value),
  ]) {
    assert.throws(use, { name: "TypeError", message: /pipit-json-only/ });
  }
});
