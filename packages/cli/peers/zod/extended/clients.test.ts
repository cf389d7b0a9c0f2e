// Clients that protoc generates from an exported Zod contract call a server that has only that contract and the file.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createServer } from "pipit";
import { grpc } from "pipit/grpc";
import { pipit } from "../../../test/pipit.ts";
import { Shop } from "./shop.ts";

const { PYTHON = "", GO = "", GO_MESSAGES = "", GO_SERVICES = "" } = process.env;
const here = (path: string): string => fileURLToPath(new URL(path, import.meta.url));
const folder = mkdtempSync(join(tmpdir(), "pipit-zod-"));
const run = (program: string, ...args: string[]) => promisify(execFile)(program, args, { cwd: folder });
const protoc = (...args: string[]) => run(PYTHON, "-m", "grpc_tools.protoc", "-I.", ...args, "shop.proto");

const server = createServer().handle(Shop, {
  next: (order) => ({
    ...order,
    id: order.id + 1n,
    createdAt: new Date(order.createdAt.getTime() + 1),
    status: "paid" as const,
  }),
  async *repeat(order) {
    for (let i = 0; i < order.count; i++) yield order;
  },
});
let address: string;

before(async () => {
  const proto = join(folder, "shop.proto");
  assert.deepEqual(await pipit(["export", here("shop.ts"), proto]), {
    code: 0,
    out: `${proto} was written`,
    errors: "",
  });
  for (const path of [
    "client.py",
    "client.go",
    "../../../../grpc/peers/go/go.mod",
    "../../../../grpc/peers/go/go.sum",
  ]) {
    copyFileSync(here(path), join(folder, basename(path)));
  }
  const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ proto }) });
  address = `127.0.0.1:${port}`;
});

after(async () => {
  await server.close();
  rmSync(folder, { recursive: true });
});

function assertCalls({ stdout }: { readonly stdout: string }): void {
  const [small, large, streamed, invalid = ""] = stdout.split("\n");
  assert.equal(small, "1 1700000000124 ORDER_STATUS_PAID false");
  assert.equal(large, "9223372036854775807 1700000000124 ORDER_STATUS_PAID false");
  assert.equal(streamed, "3");
  assert.match(invalid, /^3 .*count.*Too small/);
}

test("Python gets dates, 64-bit numbers, streams and validation errors from a Zod server", async () => {
  await protoc("--python_out=.", "--grpc_python_out=.");
  assertCalls(await run(PYTHON, "client.py", address));
});

test("Go gets dates, 64-bit numbers, streams and validation errors from a Zod server", async () => {
  const output = "Mshop.proto=./;main:.";
  await protoc(`--plugin=${GO_MESSAGES}`, `--plugin=${GO_SERVICES}`, `--go_out=${output}`, `--go-grpc_out=${output}`);
  assertCalls(await run(GO, "run", ".", address));
});
