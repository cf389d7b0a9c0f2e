// The commands that read or write files. Runs on Linux too, where the same files must appear in `out`.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { EOL, tmpdir } from "node:os";
import { dirname, join, normalize, resolve } from "node:path";
import { after, test } from "node:test";
import { createServer, tcp } from "pipit";
import { grpc } from "pipit/grpc";
import { Echo } from "./contract.mjs";
import { node, pipit, scriptOf } from "./programs.mjs";

const read = (path) => readFileSync(path, "utf8");

/** Writes a file with the platform's line endings, and returns its absolute path. */
function write(path, text) {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text.replaceAll("\n", EOL));
  return resolve(path);
}

/** Runs a command, and keeps what it prints for the comparison. */
async function record(name, args) {
  writeFileSync(join("out", name), await pipit(args));
}

/** Generates a module from the first list of arguments, and asserts that the other lists give the same module. */
async function generate(name, first, ...others) {
  await pipit(["generate", ...first, "--out", resolve("out", name)]);
  const checkedOut = write(name, read(join("out", name)));
  for (const args of others) await pipit(["generate", ...args, "--out", checkedOut, "--check"]);
}

// On another drive than the project.
const vendor = mkdtempSync(join(tmpdir(), "third party "));
after(() => rmSync(vendor, { recursive: true }));
const include = ["-I", vendor];
const contract = resolve("contract.mjs");
mkdirSync("out");

const syntax = 'syntax = "proto3";\npackage shop;\n';
write(join(vendor, "types/money.proto"), `${syntax}message Money { int64 cents = 1; }\n`);
// "v1/" sorts before "v10", but "v1\" after it.
const item = write(
  "my api/v10/item.proto",
  `${syntax}/* An item,\n * or a café. */\nmessage Item { string sku = 1; }\n`,
);
const proto = write(
  "my api/v1/shop.proto",
  `${syntax}import "types/money.proto";\nimport "v10/item.proto";\n// Prices,\n// in cents.\nservice Shop {\n  rpc Price(Item) returns (Money);\n}\n`,
);
write(join(vendor, "money.thrift"), "struct Money {\n  1: i64 cents\n}\n");
const thrift = write(
  "thrift/shop.thrift",
  'include "money.thrift"\n/** Prices,\n * in cents. */\nservice Shop {\n  money.Money price(1: string sku)\n}\n',
);

test("generate reads .proto files by path, folder and wildcard", async () => {
  const lowerCaseDrive = item[0].toLowerCase() + item.slice(1);
  const inputs = [[proto, item], [lowerCaseDrive, proto], [normalize("my api/")], [normalize("my api/*/*.proto")]];
  await generate("proto.gen.ts", ...inputs.map((paths) => [...paths, ...include]));
});

test("generate reads .thrift files", async () => {
  await generate("thrift.gen.ts", [thrift, ...include], [resolve("thrift/*.thrift"), ...include]);
});

test("generate reads jars and class folders", async () => {
  await generate("jar.gen.ts", [resolve("lib/shop.jar"), "shop.Orders"], [resolve("lib/*.jar"), "shop.Orders"]);
  await generate("jars.gen.ts", [resolve("lib/*"), "shop.Orders"]);
  await generate("classes.gen.ts", [resolve("classes"), "shop.Orders"]);
});

test("generate reads a descriptor set, and the protoc plugin a request", async () => {
  const field = (number, text) => String.fromCharCode(number * 8 + 2, text.length) + text;
  const file = field(1, "v1/item.proto") + field(4, field(1, "Item")) + field(12, "proto3");
  writeFileSync("item.binpb", field(1, file));
  await generate("descriptors.gen.ts", [resolve("item.binpb")]);
  const response = await node([scriptOf("protoc-gen-pipit")], { input: field(1, "v1/item.proto") + field(15, file) });
  assert.match(response, /export const Item/);
  writeFileSync("out/plugin-response", response);
});

test("generate replaces a stale module, but no folder", async () => {
  const args = ["generate", item, "--out", write("stale.ts", "")];
  assert.match(await pipit([...args, "--check"], { exitCode: 1 }), /out of date/);
  assert.match(await pipit(args), /was written/);
  assert.match(await pipit(["generate", item, "--out", "lib"], { exitCode: 2 }), /--out takes the TypeScript file/);
});

test("import, describe, openapi and template read their files", async () => {
  await record("import-proto", ["import", proto, ...include]);
  await record("import-thrift", ["import", thrift, ...include]);
  await record("describe", ["describe", "--idl", proto, ...include]);
  await record("openapi", ["openapi", "--contract", contract]);
  await record("template", ["template", "--idl", thrift, ...include, "Shop/price"]);
});

test("export writes a file and keeps its line endings, and check reads it", async () => {
  const grown = write("grown.mjs", read(contract).replace("text: string", "text: string, note: string"));
  for (const name of ["echo.proto", "echo.thrift"]) {
    await pipit(["export", contract, resolve("out", name)]);
    const path = write(name, read(join("out", name)));
    assert.match(await pipit(["export", grown, path]), /was written/);
    assert.deepEqual(new Set(read(path).match(/\r?\n/g)), new Set([EOL]));
    assert.match(await pipit(["check", grown, path]), /matches/);
  }
});

test("call reads a contract, certificates, and input with a byte order mark", async (t) => {
  const pem = (name) => write(name, read(`certificates/${name}`));
  const [ca, cert, key] = ["authority.pem", "client.pem", "client.key"].map(pem);
  const tls = { ca: read(ca), cert: read(pem("server.pem")), key: read(pem("server.key")) };
  const idl = resolve("call.proto");
  await pipit(["export", contract, idl]);
  for (const [transport, ...source] of [
    [tcp({ tls }), "--contract", contract],
    [grpc({ tls, proto: idl }), "--idl", idl],
  ]) {
    const server = createServer().handle(Echo, { say: (request) => request });
    t.after(() => server.close());
    const { port } = await server.listen({ transport });
    const flags = [...source, "--ca", ca, "--cert", cert, "--key", key, "--timeout-ms", "60000"];
    const input = Buffer.from('\uFEFF{"text":"café"}\r\n');
    const reply = await pipit(["call", `127.0.0.1:${port}`, "Echo/say", "-", ...flags], { input });
    assert.deepEqual(JSON.parse(reply), { text: "café" });
  }
});
