// protoc accepts what `pipit export` writes, also when the file is written again for another contract.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { parseProto } from "@pipit/protobuf";
import * as fc from "fast-check";
import { service, struct, unary } from "pipit";
import { exportContracts } from "../../src/idl/export.ts";
import { protoExporter } from "../../src/idl/proto/export-proto.ts";
import { anyFields, anyType } from "../../test/idl/random-contracts.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit-protoc-"));
after(() => rmSync(folder, { recursive: true }));

/** Each file has a package of its own, so that protoc can read them all at once. */
const contracts = fc.sample(fc.tuple(anyType, anyType, anyFields, anyFields), { numRuns: 300, seed: 1 });

test("protoc accepts what export writes", () => {
  const files = contracts.map(([request, reply, first, second], i) => {
    const name = `p${i}.A`;
    const write = (fields: object, old?: string): string => {
      const contract = service(name, { put: unary(request, reply), get: unary(struct(fields), reply) });
      const { text, problems } = exportContracts(
        protoExporter,
        { contracts: [contract], names: new Map() },
        old,
        parseProto,
      );
      return problems.length > 0 ? (old ?? "") : text;
    };
    const fresh = Object.fromEntries(Object.entries(second).map(([key, codec]) => [`new ${key}`, codec]));
    const text = write(fresh, write(first));
    assert.ok(text.includes("rpc Get"));
    writeFileSync(join(folder, `${i}.proto`), text);
    return `${i}.proto`;
  });
  const args = ["-m", "grpc_tools.protoc", `--proto_path=${folder}`, "--descriptor_set_out=/dev/null", ...files];
  const { status, stderr } = spawnSync(process.env["PYTHON"] as string, args, { encoding: "utf8" });
  assert.equal(stderr, "");
  assert.equal(status, 0);
});
