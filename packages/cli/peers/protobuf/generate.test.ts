// What `pipit generate` writes for googleapis compiles and embeds the same schema, also from protoc's descriptor sets.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { Codec } from "@pipit/codec";
import { mismatches, protobuf } from "@pipit/protobuf";
import { embeddedProto, parseAll, readProtos } from "@pipit/protobuf/internal";
import { readIfThere } from "../../src/shell/node-files.ts";
import { assertEmbeds, generated, pipit } from "../../test/idl/generated.ts";
import { assertCompiles, modulesFolder } from "../modules-folder.ts";

const folder = modulesFolder();
const tests = fileURLToPath(new URL("../../test/", import.meta.url));
const python = (...args: string[]): string =>
  execFileSync(process.env["PYTHON"] as string, args, { encoding: "utf8", stdio: "pipe" });
const root = python("-c", "import google.api; print(list(google.api.__path__)[0] + '/../..')").trim();
const protosIn = (name: string): string[] =>
  readdirSync(join(root, name)).flatMap((file) => (file.endsWith(".proto") ? [join(root, name, file)] : []));

test("one module for many files compiles, and embeds their schema", async () => {
  const files = ["google/api", "google/rpc", "google/type"].flatMap(protosIn);
  assertEmbeds((await generated(join(folder, "google.ts"), ...files)).idl, readProtos(files, readIfThere, []));
  assertCompiles(folder);
});

test("the built-in files of googleapis agree with the real ones", () => {
  const names = ["api/httpbody", "rpc/status", "rpc/code", "rpc/error_details"].map((name) => `google/${name}.proto`);
  const files = Object.fromEntries(names.map((name) => [name, readFileSync(join(root, name), "utf8")]));
  assertEmbeds(
    { format: "protobuf", files },
    parseAll(names, () => undefined),
  );
});

test("the reflection of grpc-js suffices, although its descriptors list no imports", async (t) => {
  const load = createRequire(`${process.env["GRPC_PROTOS"]?.split(":").find((path) => path.includes("reflection"))}/`);
  const { Server, ServerCredentials } = load("@grpc/grpc-js");
  const { ReflectionService } = load("@grpc/reflection");
  const server = new Server();
  t.after(() => server.forceShutdown());
  new ReflectionService(load("@grpc/proto-loader").loadSync(join(tests, "kinds.proto"))).addToServer(server);
  const port = await promisify(server.bindAsync.bind(server))("127.0.0.1:0", ServerCredentials.createInsecure());
  const { idl, Kinds } = await generated<"Kinds">(join(folder, "reflected.mts"), `127.0.0.1:${port}`);
  assert.deepEqual(Object.keys(Kinds.methods), ["ask", "fill"]);
  assert.deepEqual(mismatches(Kinds, embeddedProto(idl)), []);
});

test("a descriptor set gives the same schema and comments as its sources", async () => {
  for (const name of ["kinds", "kinds-proto2", "kinds-2023"]) {
    const [file, set] = [join(tests, `${name}.proto`), join(folder, `${name}.binpb`)];
    python("-m", "grpc_tools.protoc", `-I${tests}`, `-o${set}`, "--include_imports", "--include_source_info", file);
    assertEmbeds((await generated(join(folder, `${name}.mts`), set)).idl, readProtos([file], readIfThere, []));
  }
  const set = join(folder, "date.binpb");
  python("-m", "grpc_tools.protoc", `-I${tests}`, `-o${set}`, "kinds-proto2.proto");
  assert.match((await pipit("generate", set)).errors, /"kinds-2023.proto" was not found: .*--include_imports/);
  python("-m", "grpc_tools.protoc", `-I${root}`, `-o${set}`, "--include_source_info", "google/type/date.proto");
  await generated(join(folder, "date.mts"), set);
  assert.match(readFileSync(join(folder, "date.mts"), "utf8"), /Year of the date\.[^/]+\/\n {2}year: implicit\(i32\)/);
});

test("declared defaults read as in Python, which sees only the fields that the sender set", async () => {
  const path = join(folder, "flags.proto");
  const fields = "optional bool enabled = 1 [default = true]; optional int32 size = 2 [default = -5];";
  writeFileSync(path, `syntax = "proto2"; message Flags { ${fields} }`);
  python("-m", "grpc_tools.protoc", `-I${folder}`, `--python_out=${folder}`, path);
  const { Flags } = await generated<"Flags">(join(folder, "flags.mts"), path);
  const codec = protobuf(Flags as unknown as Codec<object>);
  const program = `import json, sys; sys.path.append(sys.argv[1]); from flags_pb2 import Flags
m = Flags.FromString(bytes.fromhex(sys.argv[2]))
print(json.dumps([{"enabled": m.enabled, "size": m.size}, [f.name for f, _ in m.ListFields()], m.SerializeToString().hex()]))`;
  for (const sent of [{}, { enabled: true }, { enabled: false, size: 0 }]) {
    const hex = Buffer.from(codec.encode(sent)).toString("hex");
    const [read, present, written] = JSON.parse(python("-c", program, folder, hex)) as [object, string[], string];
    assert.deepEqual(present, Object.keys(sent));
    assert.deepEqual(codec.decode(Buffer.from(written, "hex")), read);
  }
});
