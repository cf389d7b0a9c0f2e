// Runs in a project that has `pipit`. The argument has the packages' entry points for each subpath of `pipit`, as JSON.
// The project `../single` has the single packages.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { basename } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";

const require = createRequire(import.meta.url);
const single = new URL("../single/", import.meta.url);
const importSingle = (entry) => import(pathToFileURL(createRequire(single).resolve(entry)).href);
const importAll = async (entries) => Object.assign({}, ...(await Promise.all(entries.map(importSingle))));
const subpaths = JSON.parse(process.argv[2]);
const names = (exported) => Object.keys(exported).sort();

test("each entry point of a single package can be required, and is the same copy as by import", () => {
  const program = `for (const entry of ${JSON.stringify(Object.values(subpaths).flat())}) {
    const required = require(entry);
    import(entry).then((imported) => assert.deepStrictEqual({ ...required }, { ...imported }));
  }`;
  execFileSync(process.execPath, ["--eval", program], { cwd: single });
});

for (const [subpath, entries] of Object.entries(subpaths)) {
  test(`${subpath} has the exports of ${entries.join(" and ")}, by import and by require`, async () => {
    const expected = names(await importAll(entries));
    assert.notDeepEqual(expected, []);
    assert.deepEqual(names(await import(subpath)), expected);
    assert.deepEqual(names(require(subpath)), expected);
    const imported = await import(pathToFileURL(require.resolve(subpath)).href);
    for (const name of expected) assert.ok(name in imported, `${name} is missing if the CommonJS file is imported`);
  });
}

for (const [system, load] of Object.entries({ import: (name) => import(name), require })) {
  test(`subpaths share their modules with pipit, by ${system}`, async () => {
    const pipit = await load("pipit");
    const shared = { codec: "struct", core: "RpcError", client: "createClient", server: "createServer" };
    for (const [subpath, name] of Object.entries(shared))
      assert.equal((await load(`pipit/${subpath}`))[name], pipit[name]);
    assert.equal((await load("pipit/testing")).createTransport, (await load("pipit/protocol")).createTransport);
  });
}

for (const [subpath, layers] of Object.entries({
  codec: ["codec"],
  balancer: ["balancer"],
  client: ["balancer", "client", "codec", "core", "tcp"],
  server: ["codec", "core", "server", "tcp"],
})) {
  test(`pipit/${subpath} loads only its own layers`, () => {
    const program = `require("pipit/${subpath}"); JSON.stringify(Object.keys(require.cache))`;
    const files = JSON.parse(execFileSync(process.execPath, ["--print", program], { encoding: "utf8" }));
    // A file is named after its layer, and perhaps a hash.
    const loaded = new Set(files.map((file) => basename(file).split(/[-.]/)[0]));
    assert.deepEqual(loaded, new Set(["runtime", ...layers]));
  });
}

for (const subpath of ["codec", "balancer"]) {
  test(`fake timers that are installed after an import of pipit/${subpath} do not stop the clock`, () => {
    const program = `
      require("pipit/${subpath}");
      require("node:timers").setTimeout = () => {};
      require("pipit/core").systemClock.after(1, () => console.log("fired"));`;
    assert.equal(execFileSync(process.execPath, ["--eval", program], { encoding: "utf8" }), "fired\n");
  });
}

test("import and require give the same copy of pipit", async () => {
  assert.deepEqual({ ...(await import("pipit")) }, { ...require("pipit") });
});

test("CommonJS exports of variables stay live, as the CBOR decoder needs", async () => {
  const value = { list: [1, "two", new Uint8Array([3])] };
  for (const { any } of [require("pipit"), await importSingle("@pipit/codec")]) {
    assert.deepEqual(any.decode(any.encode(value)), value);
  }
});

test("pipit and the single packages are two copies that share errors and the call context", async (t) => {
  const packages = ["codec", "core", "client", "server"].map((name) => `@pipit/${name}`);
  const copies = [await import("pipit"), await importAll(packages)];
  assert.notEqual(copies[0].RpcError, copies[1].RpcError);
  for (const [one, other] of [copies, copies.toReversed()]) {
    assert.ok(new one.RpcError("internal", "") instanceof other.RpcError);
    assert.throws(() => one.string.decode(new Uint8Array([9])), other.CodecError);
    const Check = other.service("Check", { context: other.unary(other.string, other.string) });
    const server = one.createServer().handle(Check, {
      context() {
        const isShared = one.currentContext() !== undefined && other.currentContext() === one.currentContext();
        throw new other.RpcError("not_found", `shared: ${isShared}`);
      },
    });
    const { port } = await server.listen({ host: "127.0.0.1" });
    const client = other.createClient({ target: `127.0.0.1:${port}` });
    t.after(() => client.close().then(() => server.close()));
    await assert.rejects(client.service(Check).context("", { timeoutMs: 120_000 }), (error) => {
      assert.ok(error instanceof one.RpcError);
      assert.equal(error.code, "not_found");
      assert.match(error.message, /shared: true/);
      return true;
    });
  }
});
