// Browser bundles omit the code generator unless they need it. `.size-limit.json` has their size budgets.
import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { runInNewContext } from "node:vm";
import { build } from "esbuild";
import { string, struct, u32 } from "pipit";

const item = { name: "tea ☕", count: 300 };
const bytes = [...struct({ name: string, count: u32 }).encode(item)];

for (const [name, setup, isCompiled] of [
  ["is interpreted by default", "", false],
  ["is compiled after includeCodeGenerator()", "codec.includeCodeGenerator()", true],
  ["is compiled if the native protocol uses it", "typesOf(unary(Item, Item))", true],
  ["is interpreted after disableCodeGeneration()", "codec.disableCodeGeneration(); typesOf(unary(Item, Item))", false],
] as const) {
  test(`a codec in a browser bundle ${name}`, async () => {
    const contents = `
      import { typesOf } from "@pipit/core/internal";
      import { string, struct, u32, unary } from "pipit";
      import * as codec from "pipit/codec";
      const Item = struct({ name: string, count: u32 });
      ${setup};
      let item = ${JSON.stringify(item)};
      for (let i = 0; i < 30; i++) item = Item.decode(Item.encode(item));
      result = JSON.stringify({ item, bytes: [...Item.encode(item)], isCompiled: Item.engine.compiled !== undefined });`;
    const stdin = { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) };
    const { outputFiles } = await build({ stdin, conditions: ["pipit-source"], bundle: true, write: false });
    const page = { TextEncoder, TextDecoder, result: "" };
    runInNewContext(outputFiles[0]?.text ?? "", page);
    assert.deepEqual(JSON.parse(page.result), { item, bytes, isCompiled });
  });
}

test("a server can be created in a sandbox that reports a version of Node, but has none of its modules", async () => {
  const contents = `import { createServer } from "pipit"; result = typeof createServer().handle;`;
  const stdin = { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) };
  const conditions = ["pipit-source"];
  const { outputFiles } = await build({ stdin, conditions, bundle: true, write: false });
  const globals = { TextEncoder, TextDecoder, AbortController, performance, crypto };
  const sandbox = { ...globals, process: { versions: { node: "26.0.0" }, env: {} }, result: "" };
  runInNewContext(outputFiles[0]?.text ?? "", sandbox);
  assert.equal(sandbox.result, "function");
});

// Jest resolves ES modules with the `browser` condition if its environment is jsdom.
test("a browser bundle that runs in Node makes calls while the global timers are fake", async () => {
  const contents = `
    import { service, string, unary } from "pipit";
    import { testClient } from "pipit/testing";
    const Echo = service("Echo", { echo: unary(string, string) });
    result = testClient(Echo, { echo: (text) => text }).then((client) => client.echo("tea"));`;
  const stdin = { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) };
  const { outputFiles } = await build({ stdin, conditions: ["pipit-source"], bundle: true, write: false });
  const refuse = (): never => assert.fail("Pipit has used a fake timer");
  const fakes = { setTimeout: refuse, clearTimeout: refuse, queueMicrotask: refuse };
  const globals = { TextEncoder, TextDecoder, AbortController, AbortSignal, performance, crypto, process };
  const sandbox = { ...globals, ...fakes, result: undefined as unknown };
  runInNewContext(outputFiles[0]?.text ?? "", sandbox);
  assert.equal(await sandbox.result, "tea");
});

/** Runs a program as a page does, without Node's globals, and returns the JSON of its `result`. */
async function resultInPage(contents: string): Promise<unknown> {
  const stdin = { contents, resolveDir: fileURLToPath(new URL(".", import.meta.url)) };
  const { outputFiles } = await build({ stdin, conditions: ["pipit-source"], bundle: true, write: false });
  const page = { TextEncoder, TextDecoder, result: undefined };
  runInNewContext(outputFiles[0]?.text ?? "", page);
  return JSON.parse(JSON.stringify(page.result));
}

test("a browser bundle keeps a byte order mark, and refuses invalid UTF-8", async () => {
  const result = await resultInPage(`
    import { any } from "pipit";
    const read = (...bytes) => {
      try { return any.decode(Uint8Array.of(0x60 + bytes.length, ...bytes)); } catch (error) { return error.code; }
    };
    result = [read(0xef, 0xbb, 0xbf, 0x61), read(0xed, 0xa0, 0x80), read(0xe2, 0x82), read(0xef, 0xbf, 0xbd)];`);
  assert.deepEqual(result, ["\ufeffa", "text", "text", "\ufffd"]);
});

test("a browser bundle reads a Mongoose map by its get method, since its toJSON skips masks", async () => {
  const result = await resultInPage(`
    import { dataOf } from "@pipit/core/internal";
    const masks = { $isMongooseMap: true, get: () => "****", toJSON: () => ({ card: "4242" }) };
    result = dataOf(Object.assign(new Map([["card", "4242"]]), masks));`);
  assert.deepEqual(result, { card: "****" });
});
