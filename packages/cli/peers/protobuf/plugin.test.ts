// `protoc-gen-pipit` with the real buf and protoc, and the manual's interceptor with the real protovalidate.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { buildSync } from "esbuild";
import { type Codec, createClient, createServer, type Interceptor, tcp } from "pipit";
import { grpc } from "pipit/grpc";
import { customOptions, packAny, protobuf, unpackAny } from "pipit/protobuf";
import { root } from "../../../../tooling/repository.ts";
import { assertPublishable, writeDeclarations } from "../../../../test/releases/declarations.ts";
import { importModule } from "../../src/contracts/import-module.ts";
import { type Generated, pipit } from "../../test/idl/generated.ts";
import { modulesFolder } from "../modules-folder.ts";

const { BUF = "", PYTHON = "", OLDEST_TSC = "" } = process.env;
const folder = modulesFolder();
const at = (name: string): string => join(folder, name);
symlinkSync(join(BUF, "@bufbuild"), at("node_modules/@bufbuild"));

function write(name: string, text: string, mode?: number): string {
  mkdirSync(dirname(at(name)), { recursive: true });
  writeFileSync(at(name), text, { mode });
  return at(name);
}

function run(command: string, ...args: string[]): { status: number | null; stderr: string } {
  const env = { ...process.env, BUF_CACHE_DIR: at("cache") };
  return spawnSync(command, args, { cwd: folder, env, encoding: "utf8" });
}

const source = fileURLToPath(new URL("../../src/protoc-gen-pipit.ts", import.meta.url));
const node = `"${process.execPath}" --conditions=pipit-source --import "${import.meta.resolve("tsx")}"`;
const plugin = write("protoc-gen-pipit", `#!/bin/sh\nexec ${node} "${source}"\n`, 0o755);
const buf = (...args: string[]) => run(join(BUF, ".bin/buf"), ...args);
const protoc = (out: string, ...args: string[]) => {
  mkdirSync(at(out));
  return run(PYTHON, "-m", "grpc_tools.protoc", "-Iproto", `--plugin=${plugin}`, `--pipit_out=${out}`, ...args);
};

const tree = {
  "acme/options.proto": `syntax = "proto2"; package acme;
    import "google/protobuf/descriptor.proto"; import "google/protobuf/duration.proto";
    enum Level { LOW = 0; HIGH = 1; }
    message Quota { optional int64 calls = 1; optional google.protobuf.Duration per = 2; repeated Level levels = 3;
      map<string, double> costs = 4; optional bytes salt = 5; optional bool is_hard = 6;
      optional group Burst = 7 { optional int32 size = 1; } }
    extend google.protobuf.MethodOptions { repeated string roles = 50001; optional Quota quota = 50002; }
    extend google.protobuf.FieldOptions { optional sint32 rank = 50001; }`,
  "lib/money.proto": `syntax = "proto3"; package lib; import "google/protobuf/duration.proto";
    message Money { int64 cents = 1; google.protobuf.Duration valid_for = 2; } message Event {}`,
  "lib/all.proto": `syntax = "proto3"; package lib; import public "lib/money.proto";`,
  "shop/audit/event.proto": `edition = "2023"; package shop.audit; import "lib/money.proto";
    import "google/protobuf/duration.proto";
    message Event { lib.Money fine = 1; google.protobuf.Duration took = 2; repeated Event causes = 3; }`,
  "shop/orders/orders.proto": `syntax = "proto3"; package shop.orders;
    import "acme/options.proto"; import "lib/all.proto"; import "shop/audit/event.proto";
    import "google/protobuf/any.proto"; import "google/protobuf/empty.proto";
    message Event {
      // What the order costs.
      lib.Money total = 1 [(acme.rank) = -2];
      optional string note = 2; shop.audit.Event audit = 3; lib.Event origin = 4; google.protobuf.Any extra = 5;
      oneof next { Event then = 6 [(acme.rank) = 1]; google.protobuf.Empty done = 7; }
    }
    service Orders {
      rpc Echo (Event) returns (Event) {
        option (acme.roles) = "admin";
        option (acme.quota) = { calls: 0x10 per < seconds: 90 > levels: [HIGH, LOW]; costs { key: "a" value: -1.5 } };
        option (acme.quota).salt = "ab";
        option (.acme.quota).is_hard = true;
        option (acme.quota).burst.size = 3;
      }
    }`,
};
for (const [name, text] of Object.entries(tree)) write(`proto/${name}`, text);
write("buf.yaml", "version: v2\nmodules: [{ path: proto }]");
write(
  "buf.gen.yaml",
  `version: v2\nplugins: [{ local: ${plugin}, out: gen, strategy: all, opt: import_extension=ts }]`,
);
const { status, stderr } = buf("generate");
assert.deepEqual({ status, stderr }, { status: 0, stderr: "" });

const textOf = (name: string): string => readFileSync(at(name), "utf8");
const load = async (name: string) =>
  (await importModule(at(name))) as Generated<"Orders"> & Record<"Event", Codec<unknown>>;
const orders = await load("gen/shop/orders/orders.gen.ts");

test("each file has one module, and each type one declaration", () => {
  const files = readdirSync(at("gen"), { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".ts"));
  const builtIn = ["any", "duration", "empty"].map((name) => `google/protobuf/${name}.proto`);
  assert.deepEqual(
    files.sort(),
    [...Object.keys(tree), ...builtIn].map((name) => name.replace(/proto$/, "gen.ts")).sort(),
  );
  const all = files.map((name) => textOf(`gen/${name}`)).join("");
  assert.deepEqual(all.match(/(?<=export const )(?:Money|Duration)\b/g)?.sort(), ["Duration", "Money"]);
  assert.match(textOf("gen/shop/orders/orders.gen.ts"), /What the order costs\./);
});

test("protoc writes the same module for a file, whichever files are generated with it", () => {
  assert.equal(protoc("alone", "--pipit_opt=import_extension=ts", "shop/orders/orders.proto").stderr, "");
  assert.equal(textOf("alone/shop/orders/orders.gen.ts"), textOf("gen/shop/orders/orders.gen.ts"));
  assert.ok(!existsSync(at("alone/lib")));
});

test("options choose the integers and the imports, and a misspelt option fails", () => {
  assert.equal(protoc("text", "--pipit_opt=int64=string", "lib/money.proto").status, 0);
  assert.match(
    textOf("text/lib/money.gen.ts"),
    /"\.\.\/google\/protobuf\/duration\.gen\.js"[^]*implicit\(int64String\)/,
  );
  assert.match(protoc("wrong", "--pipit_opt=int64=long", "lib/money.proto").stderr, /"int64=long".*int64=bigint/);
});

test("declared defaults are applied, unless the option is defaults=false", () => {
  write("flags/flag.proto", 'syntax = "proto2"; message Flag { optional bool on = 1 [default = true]; }');
  assert.equal(protoc("applied", "-Iflags", "flag.proto").stderr, "");
  assert.match(textOf("applied/flag.gen.ts"), /on: optional\(bool, \{ default: true \}\)/);
  assert.equal(protoc("absent", "-Iflags", "--pipit_opt=defaults=false", "flag.proto").stderr, "");
  assert.match(textOf("absent/flag.gen.ts"), /If absent, its value is true\. \*\/\s*on: optional\(bool\)/);
});

test("the module of a well-known file has no unused import", () => {
  assert.equal(protoc("struct", "google/protobuf/struct.proto").stderr, "");
  const [, names = ""] = /import \{([^}]*)\}/.exec(textOf("struct/google/protobuf/struct.gen.ts")) ?? [];
  assert.deepEqual(names.match(/\w+(?=,|\s*$)/g), ["EmbeddedIdl", "Infer", "openEnumeration"]);
});

test("modules load despite odd file names, and files that need the same module fail", async () => {
  const header = 'syntax = "proto3"; package odd;';
  write("odd/c# 1%.proto", `${header} message TagsEntry { int32 id = 1; }`);
  write("odd/c_ 1_.proto", header);
  write(
    "odd/main.proto",
    `${header} import "c# 1%.proto"; import "google/protobuf/compiler/plugin.proto";
    message Event { map<string, string> tags = 1; repeated .odd.TagsEntry others = 2; google.protobuf.compiler.Version by = 3; }`,
  );
  assert.equal(protoc("odd-gen", "-Iodd", "--pipit_opt=import_extension=ts", "main.proto", "c# 1%.proto").stderr, "");
  const events = protobuf((await load("odd-gen/main.gen.ts")).Event);
  const event = { tags: { a: "b" }, others: [{ id: 1 }], by: { major: 3 } };
  assert.deepEqual(events.decode(events.encode(event)), event);
  assert.match(protoc("odd-twice", "-Iodd", "c# 1%.proto", "c_ 1_.proto").stderr, /both be written to c_ 1_\.gen\.ts/);
});

test("the modules serve and call over gRPC, and describe themselves by reflection", async () => {
  const { Orders, Event } = orders;
  const extra = packAny((await load("gen/shop/audit/event.gen.ts")).Event, { fine: { cents: 1n } });
  const event = {
    total: { cents: 7n, validFor: { seconds: 1n, nanos: 0 } },
    audit: { causes: [{ causes: [] }] },
    extra,
  };
  await using server = createServer().handle(Orders, { echo: (request: unknown) => request });
  const { port } = await server.listen({ host: "127.0.0.1", transport: grpc({ reflection: true }) });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: grpc() });
  assert.deepEqual(
    await client.service(Orders)["echo"]?.(event),
    protobuf(Event).decode(protobuf(Event).encode(event)),
  );
  assert.equal(unpackAny(Event, extra), undefined);
  const { out } = await pipit(
    "call",
    `grpc://127.0.0.1:${port}`,
    "Orders/Echo",
    '{"total":{"cents":5}}',
    "--protojson",
  );
  assert.equal(out, '{"total":{"cents":"5"}}');
});

test("a bundle of one message has only its file and that file's imports", () => {
  const stdin = { contents: 'export { Event } from "./gen/shop/audit/event.gen.ts";', resolveDir: folder };
  const [bundle] = buildSync({ stdin, bundle: true, external: ["pipit"], write: false }).outputFiles;
  assert.deepEqual(bundle?.text.match(/(?<=^package )[\w.]+/gm), ["lib", "shop.audit"]);
});

test("the modules compile as a package whose declarations keep all types", async () => {
  const use = `import { array } from "pipit";
    import { Event } from "./dist/shop/orders/orders.gen.js";
    export const Events = array(Event);
    declare const event: Event;
    export const cents: bigint | undefined = event.audit?.causes[0]?.causes[0]?.causes[0]?.fine?.cents;
    // @ts-expect-error
    event.audit?.causes[0]?.causes[0]?.causes[0]?.fien;`;
  await writeDeclarations(folder);
  assert.equal(protoc("today/api", ...Object.keys(tree)).stderr, "");
  for (const tsc of ["tsc", OLDEST_TSC]) await assertPublishable(at("today/api"), use, tsc);
});

test("custom options are the same from the plugin, from sources and from a descriptor set", async () => {
  assert.equal(buf("build", "-o", "tree.binpb").status, 0);
  for (const [out, input] of Object.entries({ "sources.ts": "proto/shop/orders", "set.ts": "tree.binpb" })) {
    assert.doesNotMatch((await pipit("generate", at(input), "--out", at(out))).errors, /options/);
  }
  const costs = { a: -1.5 };
  const quota = {
    calls: "16",
    per: "90s",
    levels: ["HIGH", "LOW"],
    costs,
    salt: "YWI=",
    isHard: true,
    burst: { size: 3 },
  };
  for (const { Orders } of [orders, await load("sources.ts"), await load("set.ts")]) {
    const echo = Orders.methods["echo"] as (typeof Orders.methods)[string];
    assert.deepEqual(customOptions(echo), { "acme.roles": ["admin"], "acme.quota": quota });
    const fields = ["total", "next.then", "note"].map((name) => customOptions(echo.request as never, name as never));
    assert.deepEqual(fields, [{ "acme.rank": -2 }, { "acme.rank": 1 }, {}]);
  }
});

test("the manual's interceptor enforces protovalidate's rules, of which both generators warn", async () => {
  // The npm package has validate.proto only as a descriptor.
  const program = `import { writeFileSync } from "node:fs"; import { create, toBinary } from "@bufbuild/protobuf";
    import { FileDescriptorSetSchema as Set } from "@bufbuild/protobuf/wkt";
    import { file_buf_validate_validate as file } from "@bufbuild/protovalidate/gen/buf/validate/validate_pb.js";
    const files = [...file.dependencies, file].map(({ proto, dependencies }) =>
      ({ ...proto, dependency: dependencies.map((one) => one.proto.name) }));
    writeFileSync("validate.binpb", toBinary(Set, create(Set, { file: files })));`;
  assert.equal(run(process.execPath, write("describe.js", program)).stderr, "");
  write(
    "proto/users.proto",
    `syntax = "proto3"; package acme; import "buf/validate/validate.proto"; import "google/protobuf/wrappers.proto";
    message User { string email = 1 [(buf.validate.field).string.email = true]; }
    service Users {
      rpc SignUp (User) returns (User);
      rpc AddAll (stream User) returns (User);
      rpc Find (google.protobuf.StringValue) returns (User);
    }`,
  );
  const args = ["--descriptor_set_in=validate.binpb", "--include_imports", "-oapi.binpb", "users.proto"];
  const warning = /does not enforce the validation rules in (?:acme\/)?users\.proto/;
  assert.match(protoc("users", ...args).stderr, warning);
  for (const input of ["api.binpb", "proto/users.proto"])
    assert.match((await pipit("generate", at(input))).errors, warning);

  const manual = readFileSync(join(root, "docs/generate.md"), "utf8");
  const [, recipe = ""] = /```ts\n(\/\/ validate\.ts\n[^]*?)```/.exec(manual) ?? [];
  const path = write("validate.ts", recipe.replace('"api.binpb"', JSON.stringify(at("api.binpb"))));
  const { validate } = (await importModule(path)) as { validate: Interceptor };
  const { Users } = (await importModule(at("users/users.gen.ts"))) as Generated<"Users">;
  const [good, bad] = [{ email: "ada@example.com" }, { email: "ada" }];
  for (const transport of [grpc, tcp]) {
    const handled: unknown[] = [];
    await using server = createServer()
      .use(validate)
      .handle(Users, {
        signUp: (user: unknown) => (handled.push(user), user),
        async addAll(users: AsyncIterable<unknown>) {
          for await (const user of users) handled.push(user);
          return good;
        },
        find: (email: string) => ({ email }),
      });
    const { port } = await server.listen({ host: "127.0.0.1", transport: transport() });
    await using client = createClient({ target: `127.0.0.1:${port}`, transport: transport() });
    const { signUp, addAll, find } = client.service(Users);
    const rejection = { code: "invalid_argument", message: /email.*valid email address/ };
    assert.deepEqual([await signUp?.(good), await find?.("ada")], [good, bad]);
    await assert.rejects(async () => signUp?.(bad), rejection);
    await assert.rejects(async () => addAll?.([good, bad]), rejection);
    assert.deepEqual(handled, [good, good]);
  }
});
