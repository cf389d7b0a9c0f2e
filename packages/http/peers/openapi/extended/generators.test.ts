// Generates clients from the OpenAPI document, compiles them, and makes the same calls with each.
import assert from "node:assert/strict";
import { copyFileSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import type { Context } from "@pipit/core";
import { http, toOpenApi } from "@pipit/http";
import { createServer, memoryReplyStore } from "@pipit/server";
import { run } from "../../../../../tooling/run.ts";
import { Shop } from "./shop.ts";
import { goTools, pythonTools, typeScriptTools } from "./tools.ts";

const item = { sku: "tea" };

/** What the handlers must receive. */
const expectedRequests = {
  scalars: {
    id: 2n ** 64n - 1n,
    big: Number.MAX_SAFE_INTEGER,
    price: 1234567.891,
    ratio: 0.5,
    at: new Date("2030-01-31T12:00:00Z"),
    key: "123e4567-e89b-42d3-a456-426614174000",
    data: Uint8Array.of(0, 255),
    text: "é",
  },
  containers: {
    stock: new Map([["tea", 3]]),
    point: [1.5, "north"],
    nothing: [],
    tags: new Set(["new"]),
    prices: { tea: 0.1 },
    note: null,
    gift: item,
    count: 1,
    state: "paid",
    size: "large",
    payment: { type: "voucher", value: item },
    namesake: { line: 2 },
    tree: { size: 1, children: [{ size: 2, children: [] }] },
  },
  zod: {
    height: 8848.8612345,
    position: [27.9, 86.9],
    name: null,
    at: new Date("2030-01-31T12:00:00Z"),
    ids: [7n, 2n ** 64n - 1n],
  },
  reserve: [item, "order-1"],
  release: item,
  remove: item,
  untyped: { any: [true] },
  log: item,
};

/** What each client must print, from the typed fields of its replies. */
const expectedOutput = {
  id: "18446744073709551615",
  price: 1234567.891,
  stock: [["tea", 3]],
  height: 8848.8612345,
  receipt: 2 ** 32 - 1,
  code: "failed_precondition",
  left: 2,
  untyped: { any: [true] },
};

/** A temporary folder with the document and one client's source, and a server for that client. */
async function createProject(t: TestContext, source: string, name = source) {
  const folder = mkdtempSync(join(tmpdir(), "pipit-generated-"));
  t.after(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "openapi.json"), JSON.stringify(toOpenApi([Shop])));
  copyFileSync(new URL(source, import.meta.url), join(folder, name));

  const requests: Record<string, unknown> = {};
  const echo = (request: unknown, { method }: Context): unknown => (requests[method.name] = request);
  const server = createServer({ replyStore: memoryReplyStore() }).handle(Shop, {
    scalars: echo,
    containers: echo,
    zod: echo,
    untyped: echo,
    log: echo,
    remove: (request: unknown, context: Context) => void echo(request, context),
    reserve(request: unknown, { idempotencyKey }: Context) {
      requests["reserve"] = [request, idempotencyKey];
      return { number: 2 ** 32 - 1 };
    },
    release(request: unknown, context: Context<{ soldOut: never }>) {
      echo(request, context);
      throw context.error("soldOut", { left: 2 } as never);
    },
  } as never);
  const { port } = await server.listen({ port: 0, host: "127.0.0.1", transport: http() });
  t.after(() => server.close());

  const exec = async (command: string, args: string): Promise<string> => {
    const env = { URL: `http://127.0.0.1:${port}`, GOFLAGS: "-mod=mod -modcacherw" };
    const { ok, output } = await run(command, args.split(" "), { cwd: folder, env, timeoutMs: 600_000 });
    assert.ok(ok, output);
    return output;
  };
  const assertCalls = async (command: string, args: string): Promise<void> => {
    assert.deepEqual(JSON.parse(await exec(command, args)), expectedOutput);
    assert.deepEqual(requests, expectedRequests);
  };
  return { folder, exec, assertCalls };
}

test("the client of openapi-typescript compiles, and its calls are right", async (t) => {
  const { folder, exec, assertCalls } = await createProject(t, "client.ts.txt", "client.mts");
  symlinkSync(join(await typeScriptTools(), "node_modules"), join(folder, "node_modules"));
  await exec("node", "node_modules/openapi-typescript/bin/cli.js openapi.json --output shop.d.ts");
  await exec("node", "node_modules/typescript/bin/tsc --strict --module nodenext client.mts");
  await assertCalls("node", "client.mjs");
});

test("openapi-python-client generates every method without a warning, and its calls are right", async (t) => {
  const { folder, exec, assertCalls } = await createProject(t, "client.py");
  const python = await pythonTools();
  writeFileSync(join(folder, "config.json"), JSON.stringify({ post_hooks: [] }));
  const options = "--path openapi.json --config config.json --meta none --output-path shop --fail-on-warning";
  await exec(python, `-m openapi_python_client generate ${options}`);
  await assertCalls(python, "client.py");
});

test("the client of oapi-codegen compiles, and its calls are right", async (t) => {
  const { folder, exec, assertCalls } = await createProject(t, "client.go");
  const tools = await goTools();
  for (const file of ["go.mod", "go.sum"]) copyFileSync(join(tools, file), join(folder, file));
  await exec(join(tools, "oapi-codegen"), "-generate types,client -package main -o shop.go openapi.json");
  await exec("go", "build -o client .");
  await assertCalls("./client", "");
});
