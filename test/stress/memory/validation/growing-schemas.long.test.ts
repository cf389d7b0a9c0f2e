// Zod 4 keeps every schema that a getter or lazy schema makes. A server serves such a schema, and bounds what it keeps.
import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { createClient, i32, service, unary } from "pipit";
import * as z from "zod";
import { bundled } from "../../../../packages/conformance/test/support/bundle.ts";
import { memories, startMeasured } from "../measured-server.ts";

const program = await bundled(new URL("./growing-server.ts", import.meta.url));
after(() => program[Symbol.asyncDispose]());

const tree = (levels: number): object => (levels === 0 ? {} : { left: tree(levels - 1), right: tree(levels - 1) });
const below = (levels: number, inner: object): object => (levels === 0 ? inner : { left: below(levels - 1, inner) });

async function connect(t: TestContext, schema: string): Promise<(request: object) => Promise<number>> {
  const { port } = await startMeasured(t, program.path, [schema], memories["a heap of 128 MB"]);
  const client = createClient({
    target: `127.0.0.1:${port}`,
    retries: false,
    defaults: { timeoutMs: 600_000 },
    limits: { keepaliveTimeoutMs: 600_000 },
  });
  t.after(() => client.close({ graceMs: 0 }));
  return client.service(service("test.Trees", { save: unary(z.any(), i32) })).save;
}

for (const schema of ["getters", "lazy"]) {
  test(`a tree of ${schema} is served, also after requests that would make it fill the heap`, async (t) => {
    const save = await connect(t, schema);
    const deep = below(30, tree(6));
    assert.equal(await save(deep), 1);
    for (let levels = 1; levels <= 10; levels++)
      await assert.rejects(save(below(levels, { right: tree(13) })), {
        code: "resource_exhausted",
        message: /Refer to a constant/,
      });
    assert.deepEqual([await save(deep), await save(tree(3))], [1, 1]);
  });
}

// The server looks for dates and bigints in plain JSON, and so reads the schema's parts before it validates.
test("a tree of getters is served as plain JSON, also after a request that would make it fill the heap", async (t) => {
  const { port } = await startMeasured(t, program.path, ["getters"], memories["a heap of 128 MB"]);
  const post = (request: object): Promise<Response> =>
    fetch(`http://127.0.0.1:${port}/test.Trees/save`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(request),
    });
  assert.match(await (await post(tree(12))).text(), /resource_exhausted.*Refer to a constant/);
  assert.equal(await (await post(tree(3))).text(), "1");
});

test("a wide chain is served, also after a request that would make it fill the heap", async (t) => {
  const save = await connect(t, "chain");
  await assert.rejects(save(below(500, {})), { code: "resource_exhausted", message: /Refer to a constant/ });
  assert.equal(await save(below(20, {})), 1);
});

test("a filter whose eight levels are made in advance is served", async (t) => {
  const save = await connect(t, "eight levels");
  assert.equal(await save(tree(8)), 1);
});
