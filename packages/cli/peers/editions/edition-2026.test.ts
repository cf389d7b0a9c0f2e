// Edition 2026 with the real protoc. Python's library is the oracle for the bytes and the JSON of a message.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { type Codec, createServer, type Service } from "pipit";
import { grpc } from "pipit/grpc";
import { protobuf, protoJson } from "pipit/protobuf";
import { importModule } from "../../src/contracts/import-module.ts";
import { pipit } from "../../test/idl/generated.ts";
import { modulesFolder } from "../modules-folder.ts";

const { PROTOC = "", PYTHON = "" } = process.env;
const folder = modulesFolder();
const at = (name: string): string => join(folder, name);
const run = (command: string, ...args: string[]): string =>
  execFileSync(command, args, { cwd: folder, encoding: "utf8" });

writeFileSync(
  at("shop.proto"),
  `edition = "2026"; package shop;
  import option "google/protobuf/json_enumvalue_options.proto";
  enum Status {
    option allow_alias = true;
    STATUS_UNSPECIFIED = 0;
    STATUS_PAID = 1 [(pb.enumvalue.json).string = "settled"];
    STATUS_SETTLED = 1 [(pb.enumvalue.json).string = "settled"];
    STATUS_SENT = 2 [deprecated = true, (.pb.enumvalue.json) = { string: "on \\"its\\" " 'wäy\\n' }];
    STATUS_LOST = 3 [(pb.enumvalue.json).string = ""];
  }
  message Order { string id = 1; Status status = 2; repeated Status history = 3; map<string, Status> parcels = 4; }
  service Shop { rpc Put(Order) returns (Order); }`,
);

// Maven's protoc comes without the files of `google/protobuf`, so Python supplies their descriptors.
const writeImports = `
from google.protobuf import descriptor_pb2, json_enumvalue_options_pb2
files = descriptor_pb2.FileDescriptorSet()
for module in descriptor_pb2, json_enumvalue_options_pb2: module.DESCRIPTOR.CopyToProto(files.file.add())
open("imports.binpb", "wb").write(files.SerializeToString())`;
run(PYTHON, "-c", writeImports);

const source = fileURLToPath(new URL("../../src/protoc-gen-pipit.ts", import.meta.url));
const node = `"${process.execPath}" --conditions=pipit-source --import "${import.meta.resolve("tsx")}"`;
writeFileSync(at("protoc-gen-pipit"), `#!/bin/sh\nexec ${node} "${source}"\n`, { mode: 0o755 });
const outputs = ["--python_out=.", "--pipit_out=.", "--descriptor_set_out=shop.binpb", "--include_imports"];
run(PROTOC, "--descriptor_set_in=imports.binpb", "-I.", `--plugin=${at("protoc-gen-pipit")}`, ...outputs, "shop.proto");

const printOrder = `
from google.protobuf import json_enumvalue_options_pb2, json_format
import shop_pb2
order = shop_pb2.Order(id="", status=1, history=[0, 1, 2, 3, 9], parcels={"a": 2})
print(order.SerializeToString().hex())
print(json_format.MessageToJson(order, indent=None))`;
const [hex = "", json = ""] = run(PYTHON, "-c", printOrder).split("\n");

const load = async (name: string) => (await importModule(at(name))) as { Order: Codec<unknown>; Shop: Service };

async function assertLikePython(name: string): Promise<void> {
  const { Order } = await load(name);
  const order = protobuf(Order).decode(Buffer.from(hex, "hex"));
  assert.match(json, /"status": "settled"/);
  assert.deepEqual(JSON.parse(protoJson(Order).encode(order)), JSON.parse(json));
  assert.equal(Buffer.from(protobuf(Order).encode(protoJson(Order).decode(json))).toString("hex"), hex);
}

async function assertGeneratesLikePython(input: string, out: string): Promise<void> {
  const { code, errors } = await pipit("generate", input, "--out", at(out));
  assert.deepEqual({ code, errors }, { code: 0, errors: "" });
  await assertLikePython(out);
}

test("the module of protoc's plugin has Python's bytes and JSON", () => assertLikePython("shop.gen.ts"));

test("so has the module of a .proto file", () => assertGeneratesLikePython(at("shop.proto"), "from-file.ts"));

test("so has the module of a descriptor set", () => assertGeneratesLikePython(at("shop.binpb"), "from-set.ts"));

test("so has the module of a server's reflection", async () => {
  const { Shop } = await load("shop.gen.ts");
  await using server = createServer().handle(Shop, { put: (order: unknown) => order } as never);
  const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ reflection: true }) });
  await assertGeneratesLikePython(`127.0.0.1:${port}`, "from-server.ts");
});
