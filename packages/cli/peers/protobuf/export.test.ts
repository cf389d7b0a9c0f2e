// protoc and buf accept what `pipit export` writes, also when the file is written again for another contract.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { parseProto } from "@pipit/protobuf";
import * as fc from "fast-check";
import { service, struct, unary } from "pipit";
import * as z from "zod";
import { exportContracts } from "../../src/idl/export.ts";
import { protoExporter } from "../../src/idl/proto/export-proto.ts";
import { growingModules } from "../../test/idl/proto/random-modules.ts";
import { anyFields, anyType } from "../../test/idl/random-contracts.ts";

const { BUF = "", PYTHON = "" } = process.env;
const folder = mkdtempSync(join(tmpdir(), "pipit-protoc-"));
after(() => rmSync(folder, { recursive: true }));

function assertCompiles(files: readonly string[]): void {
  const args = ["-m", "grpc_tools.protoc", `--proto_path=${folder}`, "--descriptor_set_out=/dev/null", ...files];
  const { status, stderr } = spawnSync(PYTHON, args, { encoding: "utf8" });
  assert.equal(stderr, "");
  assert.equal(status, 0);
}

/** Each file has a package of its own, so that protoc can read them all at once. */
const contracts = await fc.sample(fc.tuple(anyType, anyType, anyFields, anyFields), { numRuns: 300, seed: 1 });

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
  assertCompiles(files);
});

test("protoc accepts methods that are named like messages, with and without the service prefix", async () => {
  const files: string[] = [];
  const shadowedWithPrefix = new Set<boolean>();
  for (const [i, versionsIn] of (await fc.sample(growingModules, { numRuns: 150, seed: 1 })).entries()) {
    let old: string | undefined;
    for (const [version, { module, servicePrefix }] of versionsIn("shop").entries()) {
      const { text, problems } = exportContracts(protoExporter, module, old, parseProto, { servicePrefix });
      assert.deepEqual(problems, [], text);
      if (text.includes("(.shop.")) shadowedWithPrefix.add(servicePrefix);
      const name = `names_${i}_${version}`;
      writeFileSync(join(folder, `${name}.proto`), text.replaceAll("shop", name));
      files.push(`${name}.proto`);
      old = text;
    }
  }
  assertCompiles(files);
  assert.equal(shadowedWithPrefix.size, 2);
});

test("buf lint accepts two services with the same methods only with the service prefix", () => {
  const page = struct({});
  const methods = { list: unary(z.object({ query: z.string() }), z.array(z.string())), count: unary(page, page) };
  const contracts = ["OrdersService", "WebhooksService"].map((name) => service(`shop.v1.${name}`, methods));
  const cwd = join(folder, "lint");
  mkdirSync(join(cwd, "shop/v1"), { recursive: true });
  writeFileSync(join(cwd, "buf.yaml"), "version: v2\nlint: { use: [STANDARD] }");
  const lint = (servicePrefix: boolean) => {
    const module = { contracts, names: new Map() };
    const { text } = exportContracts(protoExporter, module, undefined, parseProto, { servicePrefix });
    writeFileSync(join(cwd, "shop/v1/shop.proto"), text);
    return spawnSync(join(BUF, ".bin/buf"), ["lint"], { cwd, encoding: "utf8" });
  };
  assert.match(lint(false).stdout, /"ListRequest2" should be named "ListRequest" or "WebhooksServiceListRequest"/);
  const { status, stdout, stderr } = lint(true);
  assert.deepEqual([status, stdout, stderr], [0, "", ""]);
});
