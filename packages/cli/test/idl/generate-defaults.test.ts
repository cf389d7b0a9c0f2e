// Generated contracts, and those of `loadProto`, apply `[default = …]` when they decode, and never send it unasked.
import assert from "node:assert/strict";
import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import {
  bool,
  type Codec,
  createClient,
  createServer,
  fingerprintOf,
  forward,
  message,
  optional,
  versioned,
} from "pipit";
import { grpc, loadProto } from "pipit/grpc";
import { protobuf, protoJson } from "pipit/protobuf";
import { modulesFolder } from "../../peers/modules-folder.ts";
import { writeIn } from "../project.ts";
import { generated, pipit } from "./generated.ts";

const folder = modulesFolder();
const path = writeIn(
  folder,
  "settings.proto",
  `syntax = "proto2";
  enum Mode { option allow_alias = true; MODE_OFF = 0; FastMode = 1; MODE_QUICK = 1; }
  message Flag { optional bool enabled = 1 [default = true]; }
  message Infinity {}
  message Settings {
    optional bool enabled = 1 [default = true];
    optional Mode mode = 2 [default = MODE_QUICK];
    optional uint64 size = 3 [default = 18446744073709551615];
    optional int64 id = 4 [default = 7, jstype = JS_STRING];
    optional double limit = 5 [default = inf];
    optional bytes code = 6 [default = "\\001"];
    optional int32 plain = 7;
    oneof choice { int32 first = 8 [default = 1]; }
  }
  message Tree { optional bool enabled = 1 [default = true]; repeated Tree children = 2; }
  service Store { rpc Put (Settings) returns (Flag); rpc Copy (Tree) returns (Tree); }`,
);
const { Store } = await generated<"Store">(join(folder, "settings.ts"), path);
const defaults = {
  enabled: true,
  mode: "fast_mode",
  size: 2n ** 64n - 1n,
  id: "7",
  limit: Infinity,
  code: Uint8Array.of(1),
};

for (const [source, contract] of Object.entries({ generate: Store, loadProto: loadProto(path)["Store"] })) {
  const Settings = contract?.methods["put"]?.request as Codec<unknown>;
  const Flag = contract?.methods["put"]?.response as Codec<unknown>;

  test(`${source}: an absent field has its declared default`, () => {
    for (const codec of [Settings, protobuf(Settings)]) assert.deepEqual(codec.decode(codec.encode({})), defaults);
    assert.deepEqual(protoJson(Settings).decode("{}"), defaults);
  });

  test(`${source}: an omitted field is not written, and one that is set to its default is`, () => {
    assert.deepEqual([...protobuf(Settings).encode({})], []);
    assert.deepEqual([...protobuf(Settings).encode({ enabled: true })], [8, 1]);
    assert.deepEqual([...protobuf(Settings).encode({ enabled: false })], [8, 0]);
    assert.equal(protoJson(Settings).encode({}), "{}");
  });

  test(`${source}: a decoded message is encoded again without the defaults that it got`, () => {
    const { encode, decode } = protobuf(Settings);
    for (const bytes of [[], [8, 1], [8, 0, 16, 1], [50, 1, 1]])
      assert.deepEqual([...encode(decode(Uint8Array.from(bytes)))], bytes);
    assert.deepEqual([...encode(Settings.decode(Settings.encode({ enabled: true })))], [8, 1]);
    const json = protoJson(Settings);
    for (const text of ["{}", '{"enabled":true}']) assert.equal(json.encode(json.decode(text)), text);
  });

  test(`${source}: a default changes neither the native bytes nor the fingerprint`, () => {
    const withoutDefault = message({ enabled: optional(bool) });
    assert.equal(fingerprintOf(Flag), fingerprintOf(withoutDefault));
    for (const value of [{}, { enabled: true }, { enabled: false }]) {
      assert.deepEqual(Flag.encode(value), withoutDefault.encode(value));
      assert.deepEqual(versioned(Flag).decode(versioned(withoutDefault).encode(value)), { enabled: true, ...value });
    }
  });
}

test("a default that --int64 number cannot hold is left out", async () => {
  const { Store } = await generated<"Store">(join(folder, "numbers.ts"), path, "--int64", "number");
  const { size: _size, ...others } = defaults;
  for (const contract of [Store, loadProto(path, { int64: "number" })["Store"]]) {
    const Settings = contract?.methods["put"]?.request as Codec<unknown>;
    assert.deepEqual(protobuf(Settings).decode(new Uint8Array()), { ...others, id: 7 });
  }
});

test("a gateway passes an absent field on as absent, also beside unknown fields", async () => {
  const Absent = loadProto(path, { defaults: false })["Store"] ?? assert.fail();
  const received: unknown[] = [];
  const $unknown = Uint8Array.of(72, 1);
  const tree = { children: [{ children: [] }, { enabled: true, children: [] }] };
  const withUnknown = { children: [{ children: [], $unknown }, tree.children[1]] };
  await using backend = createServer().handle(Absent, {
    put: () => ({}),
    copy(request: unknown) {
      received.push(request);
      return withUnknown;
    },
  });
  const connect = ({ port }: { port: number }) => createClient({ target: `127.0.0.1:${port}`, transport: grpc() });
  await using toBackend = connect(await backend.listen({ transport: grpc() }));
  await using gateway = createServer().handle(Store, forward(toBackend, Store));
  await using client = connect(await gateway.listen({ transport: grpc() }));
  for (const request of [tree, withUnknown]) assert.deepEqual(await client.service(Absent)["copy"]?.(request), tree);
  assert.deepEqual(received, [tree, tree]);
});

test("with --no-defaults, an absent field is undefined", async () => {
  const { Store } = await generated<"Store">(join(folder, "absent.ts"), path, "--no-defaults");
  for (const contract of [Store, loadProto(path, { defaults: false })["Store"]]) {
    const codec = protobuf(contract?.methods["put"]?.request as Codec<unknown>);
    assert.deepEqual(codec.decode(Uint8Array.of(8, 1)), { enabled: true });
  }
});

test("a module whose fields stay absent is not replaced by one that gives them defaults", async () => {
  const out = join(folder, "kept.ts");
  const generate = (...flags: string[]) => pipit("generate", path, "--out", out, ...flags);
  await generate("--no-defaults");
  const kept = readFileSync(out, "utf8");
  for (const flags of [[], ["--check"]]) {
    const { code, errors } = await generate(...flags);
    assert.equal(code, 1);
    assert.match(
      errors,
      /kept\.ts is kept.*--no-defaults.*delete the module.*\n  Flag\.enabled, Settings\.enabled, Settings\.mode, .*, Tree\.enabled$/,
    );
  }
  assert.equal(readFileSync(out, "utf8"), kept);
  assert.equal((await generate("--no-defaults", "--check")).code, 0);
  rmSync(out);
  assert.equal((await generate()).code, 0);
});

test("a module is replaced if a new field has a default, beside one whose default its type cannot hold", async () => {
  const big = "optional uint64 size = 1 [default = 18446744073709551615];";
  for (const fields of [big, `${big} optional bool enabled = 2 [default = true];`]) {
    const input = writeIn(folder, "growing.proto", `syntax = "proto2"; message Growing { ${fields} }`);
    const { code, errors } = await pipit("generate", input, "--int64", "number", "--out", join(folder, "growing.ts"));
    assert.equal(code, 0, errors);
  }
});

test("a module is also kept for a deprecated field", async () => {
  const field = "optional int32 size = 1 [default = 3, deprecated = true];";
  const input = writeIn(folder, "deprecated.proto", `syntax = "proto2"; message Old { ${field} }`);
  const generate = (...flags: string[]) => pipit("generate", input, "--out", join(folder, "deprecated.ts"), ...flags);
  await generate("--no-defaults");
  assert.match((await generate()).errors, /is kept.*\n  Old\.size$/);
  const formatted = readFileSync(join(folder, "deprecated.ts"), "utf8").replace("}, { idl:", "},\n  { idl:");
  writeIn(folder, "deprecated.ts", formatted);
  assert.match((await generate()).errors, /is kept.*\n  Old\.size$/);
});

test("a field of the same name in another message neither hides a gained default nor counts as one", async () => {
  const big = "message Big { optional uint64 size = 1 [default = 18446744073709551615]; }";
  const small = "message Small { optional int32 size = 1 [default = 3]; }";
  const generate = (out: string, messages: string, ...flags: string[]) => {
    const input = writeIn(folder, "namesakes.proto", `syntax = "proto2"; ${messages}`);
    return pipit("generate", input, "--int64", "number", "--out", join(folder, out), ...flags);
  };
  await generate("hidden.ts", big + small, "--no-defaults");
  assert.match((await generate("hidden.ts", big + small)).errors, /is kept.*\n  Small\.size$/);
  await generate("replaced.ts", big);
  assert.equal((await generate("replaced.ts", small)).code, 0);
});
