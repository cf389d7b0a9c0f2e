// Zod contracts with a hand-written `.proto` or `.thrift`, against peers that know only the file.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { createClient, createServer, service, type Transport, unary } from "pipit";
import { grpc } from "pipit/grpc";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import { z } from "zod";
import { startPeer } from "../../../packages/grpc/peers/peer-process.ts";
import type { Untyped } from "../values/libraries.ts";

const cwd = fileURLToPath(new URL(".", import.meta.url));
const read = (name: string): string => readFileSync(new URL(name, import.meta.url), "utf8");
const overGrpc = (): Transport => grpc({ proto: parseProto(read("users.proto")) });
const overThrift = (): Transport => thrift({ idl: parseThrift(read("users.thrift")) });
const peers = [
  {
    name: "grpc-js",
    program: process.execPath,
    args: ["--import", "tsx", "programs/grpc-js-peer.ts"],
    transport: overGrpc,
  },
  { name: "grpcio", program: process.env["PYTHON_WITH_GRPC"] as string, args: ["grpc_peer.py"], transport: overGrpc },
  {
    name: "Apache Thrift",
    program: process.env["PYTHON_WITH_THRIFT"] as string,
    args: ["thrift_peer.py"],
    transport: overThrift,
  },
];

const Patch = z.object({ name: z.string().optional(), email: z.string().nullish(), age: z.int().default(0) });
const User = z.object({ name: z.string(), balance: z.int(), limit: z.int().default(20) });
const usersOf = (request: Untyped) => service("peers.Users", { update: unary(request, User) });

for (const { name, program, args, transport } of peers) {
  /** Lets the peer send `patch` to a Pipit server, and returns the peer's result. */
  async function calledByPeer(
    request: z.ZodType,
    update: (patch: unknown) => unknown,
    patch: object,
  ): Promise<Untyped> {
    await using server = createServer({ onError() {} }).handle(usersOf(request), { update } as never);
    const { port } = await server.listen({ host: "127.0.0.1", transport: transport() });
    const clientArgs = [...args, "client", String(port), JSON.stringify(patch)];
    return JSON.parse((await promisify(execFile)(program, clientArgs, { cwd })).stdout);
  }

  test(`${name} sends a partial update whole, and reads the default of a reply's field`, async () => {
    const update = (patch: unknown): unknown => ({ name: JSON.stringify(patch), balance: 5 });
    const user = await calledByPeer(Patch, update, { email: "" });
    assert.deepEqual(user, { name: '{"email":"","age":0}', balance: 5, limit: 20 });
  });

  test(`${name} gets an error, and no zero, for a required field that is missing or null`, async () => {
    for (const row of [{ name: "Ada" }, { name: "Ada", balance: null }])
      assert.deepEqual(Object.keys(await calledByPeer(Patch, () => row, {})), ["error"]);
  });

  test(`${name} is not served by a contract whose fields it cannot send or omit`, async () => {
    const update = (): unknown => ({ name: "Ada", balance: 5 });
    await assert.rejects(calledByPeer(Patch.extend({ dryRun: z.boolean().default(false) }), update, {}), /dryRun/);
    await assert.rejects(calledByPeer(Patch.extend({ age: z.int().default(18) }), update, {}), /age: .* arrives as 0/);
  });

  test(`${name} gets a Pipit client's request as it was passed, or no request`, async () => {
    using server = await startPeer(program, [...args, "server"], cwd);
    await using client = createClient({ target: server.address, transport: transport() });
    const received = async (request: z.ZodType, patch: object): Promise<unknown> =>
      JSON.parse((await (client.service(usersOf(request)) as Untyped).update(patch)).name);
    assert.deepEqual(await received(Patch, { email: "", age: 7 }), { email: "", age: 7 });
    await assert.rejects(received(Patch, { email: null }), /\$\.email: the IDL cannot carry null/);
    await assert.rejects(received(Patch.extend({ dryRun: z.boolean() }), { dryRun: true }), /request\.dryRun/);
    await assert.rejects(received(Patch.extend({ age: z.int() }), { age: null }), /\$\.age: expected/);
    // Thrift sends the default of the file.
    if (transport === overGrpc) await assert.rejects(received(Patch.extend({ age: z.int() }), {}), /\$\.age: expected/);
  });
}
