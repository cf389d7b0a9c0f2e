import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { parseProto } from "@pipit/protobuf";
import { bool, bytes, createServer, service, string, struct, unary, union } from "pipit";
import { grpc } from "pipit/grpc";
import { thrift } from "pipit/thrift";
import { modulesFolder } from "../peers/modules-folder.ts";
import { assertEmbeds, generated } from "./idl/generated.ts";
import { pipit } from "./pipit.ts";
import { writeIn } from "./project.ts";

const folder = modulesFolder();

test("a contract that is also the default export counts once", async () => {
  const source = `import { service, string, unary } from "pipit";
    export const Shop = service("shop.Shop", { find: unary(string, string) });
    export default Shop;`;
  const contract = writeIn(folder, "twice.mjs", source);
  for (const file of ["twice.proto", "twice.thrift", "twice.json"]) {
    const { code, errors } = await pipit(["export", contract, join(folder, file)]);
    assert.equal(code, 0, errors);
  }
});

test("call reaches the service of each generated module that --contract re-exports, in its protocol", async () => {
  const proto = (name: string): string =>
    `syntax = "proto3"; package ${name}; message M { string id = 1; } service ${name} { rpc Echo(M) returns (M); }`;
  const services = [
    ["A", "a.proto", proto("A"), grpc()],
    ["B", "b.proto", proto("B"), grpc()],
    ["C", "c.thrift", "struct M { 1: string id } service C { M echo(1: string id) }", thrift()],
  ] as const;
  const exports = services.map(([name]) => `export { ${name} } from "./${name}.ts";`);
  const index = writeIn(folder, "index.ts", exports.join("\n"));
  const modules = await Promise.all(
    services.map(([name, file, text]) =>
      generated<typeof name>(join(folder, `${name}.ts`), writeIn(folder, file, text)),
    ),
  );
  for (const [i, [name, , , transport]] of services.entries()) {
    await using server = createServer().handle(modules[i]?.[name] ?? assert.fail(), {
      echo: () => ({ id: name }),
    } as never);
    const { port } = await server.listen({ host: "127.0.0.1", port: 0, transport });
    const result = await pipit(["call", `127.0.0.1:${port}`, `${name}/echo`, '{"id":"1"}', "--contract", index]);
    assert.deepEqual(result, { code: 0, out: `{"id":"${name}"}`, errors: "" });
  }
});

test("a generated module keeps the option that allows conflicting JSON names", async () => {
  const text = `syntax = "proto2"; message Legacy { optional Kind kind = 1; }
    enum Kind { option deprecated_legacy_json_field_conflicts = true; KIND_A = 0; A = 1; }`;
  const { idl } = await generated(join(folder, "legacy.ts"), writeIn(folder, "legacy.proto", text));
  assertEmbeds(idl, parseProto(text));
});

test("a request for a validator may be ProtoJSON, and an unknown key is refused", async () => {
  const proto = writeIn(
    folder,
    "jobs.proto",
    'syntax = "proto3"; message Job { bool dry_run = 1; } service Jobs { rpc Run(Job) returns (Job); }',
  );
  const source = `import { service, unary } from "pipit";
    const Job = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } };
    export const Jobs = service("Jobs", { run: unary(Job, Job) });`;
  const files = ["--idl", proto, "--contract", writeIn(folder, "jobs.mjs", source)];
  const Job = struct({ dryRun: bool });
  await using server = createServer().handle(service("Jobs", { run: unary(Job, Job) }), { run: (job) => job });
  const { port } = await server.listen({ host: "127.0.0.1", port: 0, transport: grpc({ proto }) });
  const call = (json: string) => pipit(["call", `127.0.0.1:${port}`, "Jobs/run", json, ...files]);
  const echoed = { code: 0, out: '{"dryRun":true}', errors: "" };
  assert.deepEqual(await call('{"dryRun":true}'), echoed);
  assert.deepEqual(await call('{"dry_run":true}'), echoed);
  assert.deepEqual(await call('{"dryRun":true,"force":true}'), {
    code: 1,
    out: "",
    errors: 'invalid_argument: $ has no field "force". Available fields: dryRun',
  });
});

test("a validator's oneof is read like its other fields", async () => {
  const proto = writeIn(
    folder,
    "pay.proto",
    `syntax = "proto3"; service Pay { rpc Pay(Payment) returns (Card); }
    message Payment { oneof means { Card card = 1; } } message Card { bool dry_run = 1; bytes token = 2; }`,
  );
  const source = `import { service, unary } from "pipit";
    const Any = { "~standard": { version: 1, vendor: "test", validate: (value) => ({ value }) } };
    export const Pay = service("Pay", { pay: unary(Any, Any) });`;
  const files = ["--idl", proto, "--contract", writeIn(folder, "pay.mjs", source)];
  const Card = struct({ dryRun: bool, token: bytes });
  const Pay = service("Pay", { pay: unary(struct({ means: union({ card: Card }) }), Card) });
  await using server = createServer().handle(Pay, { pay: ({ means }) => means.value });
  const { port } = await server.listen({ host: "127.0.0.1", port: 0, transport: grpc({ proto }) });
  const call = (means: object) =>
    pipit(["call", `127.0.0.1:${port}`, "Pay/pay", JSON.stringify({ means: { type: "card", ...means } }), ...files]);
  const value = { dryRun: true, token: "AQ==" };
  assert.deepEqual(await call({ value }), { code: 0, out: JSON.stringify(value), errors: "" });
  assert.match((await call({ value: { dryRnu: true } })).errors, /\$\.means\.value has no field "dryRnu"/);
  assert.match((await call({ value: {}, dryRun: true })).errors, /\$\.means has no field "dryRun"/);
});

test("a short service name is refused if several services have the method", async () => {
  const Name = unary(struct({}), string);
  await using server = createServer({ reflection: true })
    .handle(service("live.Orders", { clear: Name }), { clear: () => assert.fail() })
    .handle(service("test.Orders", { clear: Name, seed: Name }), { clear: () => "cleared", seed: () => "seeded" });
  const { port } = await server.listen({ host: "127.0.0.1", port: 0 });
  const call = (method: string) => pipit(["call", `127.0.0.1:${port}`, method]);
  for (const method of ["Orders/clear", "Orders/Clear"]) {
    const { code, errors } = await call(method);
    assert.equal(code, 2);
    assert.match(errors, /matches live\.Orders\/clear and test\.Orders\/clear\. Give the full name/);
  }
  assert.equal((await call("test.Orders/clear")).out, '"cleared"');
  assert.equal((await call("Orders/seed")).out, '"seeded"');
});

test("a full service name wins over a longer name that ends with it", async () => {
  await using server = createServer({ reflection: true });
  for (const name of ["beta.shop.Orders", "shop.Orders"]) {
    server.handle(service(name, { isBeta: unary(struct({}), bool) }), { isBeta: () => name.startsWith("beta") });
  }
  const { port } = await server.listen({ host: "127.0.0.1", port: 0 });
  for (const method of ["shop.Orders/isBeta", "shop.Orders/IsBeta"]) {
    assert.equal((await pipit(["call", `127.0.0.1:${port}`, method])).out, "false");
  }
});

test("export refuses a file with a comment that is not UTF-8, and check still reads it", async () => {
  const source = `import { service, string, struct, unary } from "pipit";
    export const Shop = service("Shop", { find: unary(struct({ name: string }), string) });`;
  const contract = writeIn(folder, "gbk.mjs", source);
  const file = join(folder, "gbk.thrift");
  const bytes = Buffer.from("# \xb6\xa9\xb5\xa5\nservice Shop { string find(1: string name) }\n", "latin1");
  writeFileSync(file, bytes);
  const errors = `${file} is not valid UTF-8. Save the file as UTF-8`;
  assert.deepEqual(await pipit(["export", contract, file]), { code: 1, out: "", errors });
  assert.deepEqual(readFileSync(file), bytes);
  assert.equal((await pipit(["check", contract, file])).code, 0);
});

test("if tsx cannot load a contract either, the error names the remedy", () => {
  const tsx = dirname(fileURLToPath(import.meta.resolve("tsx/package.json")));
  symlinkSync(tsx, join(folder, "node_modules/tsx"));
  const bin = fileURLToPath(new URL("../src/bin.ts", import.meta.url));
  for (const [file, source, remedy] of [
    ["alias.ts", 'import "@/schemas";', /^Cannot load alias\.ts: [^]*TSX_TSCONFIG_PATH/],
    ["await.cts", "enum A {} await 0; export { A };", /^Cannot load await\.cts: [^]*set "type": "module"/],
  ] as const) {
    writeIn(folder, file, source);
    // The command registers tsx's hooks, so it needs a process of its own.
    const args = ["--conditions=pipit-source", bin, "export", file, "api.json"];
    assert.match(spawnSync(process.execPath, args, { cwd: folder, encoding: "utf8" }).stderr, remedy);
  }
});
