// Callers in other languages use an exported `.proto`: a required field that they omit is refused, and a zero arrives.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import { bool, createServer, f64, service, string, struct, unary } from "pipit";
import { grpc } from "pipit/grpc";
import * as z from "zod";
import { protoFormat } from "../../src/idl/proto/proto-format.ts";

const { PYTHON = "", GRPC_MODULES = "" } = process.env;
const Reply = struct({ text: string });
const Lots = service("Lots", {
  zod: unary(z.object({ lot: z.string(), deviation: z.number(), passed: z.boolean() }), Reply),
  codec: unary(struct({ lot: string, deviation: f64, passed: bool }), Reply),
});
const zeros = { lot: "", deviation: 0, passed: false };
const requests = [zeros, ...Object.keys(zeros).map((omitted) => ({ ...zeros, [omitted]: undefined }))];
const [arrived, invalidArgument] = [JSON.stringify(zeros), "3"];

function exported(old?: string): string {
  const read = (): Uint8Array | undefined => (old === undefined ? undefined : Buffer.from(old));
  return protoFormat.exportFile({ contracts: [Lots], names: new Map() }, "lots.proto", read).text;
}

for (const [peer, program, script] of [
  ["Python", PYTHON, "caller.py"],
  ["grpc-js", process.execPath, "caller.cjs"],
] as const) {
  /** Serves the export over `old`, and returns the result of each request. The caller has `old`, or else the new file. */
  async function resultsWith(old?: string): Promise<string[]> {
    const cwd = mkdtempSync(join(tmpdir(), "pipit-presence-"));
    try {
      const proto = join(cwd, "served.proto");
      writeFileSync(proto, exported(old));
      writeFileSync(join(cwd, "lots.proto"), old ?? exported());
      copyFileSync(new URL(script, import.meta.url), join(cwd, script));
      const echo = (request: object) => ({ text: JSON.stringify(request) });
      await using server = createServer().handle(Lots, { zod: echo, codec: echo });
      const { port } = await server.listen({ host: "127.0.0.1", port: 0, transport: grpc({ proto }) });
      const args = [script, `127.0.0.1:${port}`, JSON.stringify(requests)];
      const env = { ...process.env, NODE_PATH: GRPC_MODULES };
      return (await promisify(execFile)(program, args, { cwd, env })).stdout.trim().split("\n");
    } finally {
      rmSync(cwd, { recursive: true });
    }
  }

  test(`${peer}: an omitted required field of a new file is refused, and zeros arrive`, async () => {
    const ofMethod = [arrived, invalidArgument, invalidArgument, invalidArgument];
    assert.deepEqual(await resultsWith(), [...ofMethod, ...ofMethod]);
  });

  test(`${peer}: the zeros of a caller whose file has no presence still arrive after another export`, async () => {
    assert.deepEqual(await resultsWith(exported().replaceAll("optional ", "")), Array(8).fill(arrived));
  });
}
