import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, sep } from "node:path";
import { after, test } from "node:test";
import { limitsOfIdl } from "../../src/commands/check-help.ts";
import { runCommand } from "../../src/run-command.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit-idl-"));
after(() => rmSync(folder, { recursive: true }));

/** Runs a command line. Files are named by their place in the folder of this test. */
async function pipit(...args: readonly string[]) {
  const [out, errors]: [string[], string[]] = [[], []];
  const code = await runCommand(
    args.map((arg) => (/\.\w+$/.test(arg) ? join(folder, arg) : arg)),
    {
      print: async (line) => void out.push(line.replaceAll(folder + sep, "")),
      printError: (line) => void errors.push(line.replaceAll(folder + sep, "")),
      inputText: async () => "",
      async *inputLines() {},
      version: () => "1.2.3",
      pause: async () => undefined,
      environment: {},
    },
  );
  return { code, out: out.join("\n"), errors: errors.join("\n") };
}

let modules = 0;

/** Writes a contract module whose method `find` has these types. Each gets a new name, as Node caches modules. */
function contract(request: string, reply = "struct({ id: u32 })"): string {
  const name = `shop${modules++}.ts`;
  const source = `import { service, string, struct, u32, unary } from ${JSON.stringify(import.meta.resolve("pipit"))};
export const Orders = service("shop.Orders", { find: unary(${request}, ${reply}) });`;
  writeFileSync(join(folder, name), source);
  return name;
}

const read = (name: string): string => readFileSync(join(folder, name), "utf8");

test("import prints a contract, export writes it back without a change", async () => {
  const { code, out } = await pipit("export", contract("struct({ id: u32 })"), "a.proto");
  assert.deepEqual([code, out], [0, "a.proto was written"]);
  const before = read("a.proto");
  const imported = await pipit("import", "a.proto");
  assert.equal(imported.code, 0);
  writeFileSync(
    join(folder, "imported.ts"),
    imported.out.replace('"pipit"', JSON.stringify(import.meta.resolve("pipit"))),
  );
  assert.deepEqual(await pipit("check", "imported.ts", "a.proto"), {
    code: 0,
    out: `imported.ts matches a.proto\n${limitsOfIdl}`,
    errors: "",
  });
  assert.equal((await pipit("export", "imported.ts", "a.proto")).out, "a.proto is up to date");
  assert.equal(read("a.proto"), before);
});

test("a .thrift is imported, exported and checked like a .proto", async () => {
  const name = contract("struct({ id: string })");
  assert.equal((await pipit("export", name, "a.thrift")).out, "a.thrift was written");
  const before = read("a.thrift");
  const { out } = await pipit("import", "a.thrift");
  writeFileSync(join(folder, "thrift.ts"), out.replace('"pipit"', JSON.stringify(import.meta.resolve("pipit"))));
  assert.equal((await pipit("check", "thrift.ts", "a.thrift")).out, `thrift.ts matches a.thrift\n${limitsOfIdl}`);
  assert.equal((await pipit("export", "thrift.ts", "a.thrift")).out, "a.thrift is up to date");
  assert.equal(read("a.thrift"), before);
  assert.deepEqual(await pipit("check", contract("struct({ id: string, age: u32 })"), "a.thrift"), {
    code: 1,
    out: "shop.Orders/find request.age: find has no field of this name",
    errors: "",
  });
});

test("export leaves the file as it was if anything cannot be written", async () => {
  await pipit("export", contract("struct({ id: u32 })"), "b.proto");
  const before = read("b.proto");
  const { code, errors } = await pipit("export", contract("struct({ id: string, more: u32 })"), "b.proto");
  assert.equal(code, 1);
  assert.match(errors, /request\.id: the contract has string, the \.proto has uint32.*\nb\.proto was not changed$/);
  assert.equal(read("b.proto"), before);
});

test("check fails with what does not fit", async () => {
  await pipit("export", contract("struct({ id: u32 })"), "c.proto");
  const name = contract("struct({ id: u32, age: u32 })");
  assert.deepEqual(await pipit("check", name, "c.proto"), {
    code: 1,
    out: "shop.Orders/find request.age: shop.FindRequest has no field of this name",
    errors: "",
  });
});

test("check --against fails with what breaks clients of a version in git", async () => {
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=a", "-c", "user.email=a@b", ...args], { cwd: folder });
  const name = contract("struct({ id: u32 })");
  await pipit("export", name, "d.proto");
  git("init", "--quiet");
  git("add", "d.proto");
  git("commit", "--quiet", "-m", "first");
  assert.equal((await pipit("check", name, "d.proto", "--against", "HEAD")).code, 0);
  writeFileSync(join(folder, "d.proto"), read("d.proto").replaceAll("uint32 id = 1;", "uint32 id = 2;"));
  const lost =
    "is not in the contract, which gained id = 2. If that is a rename, the value is lost in old clients' calls. " +
    "Restore the file, and keep the old name, or an alias for it";
  assert.deepEqual(await pipit("check", name, "d.proto", "--against", "HEAD"), {
    code: 1,
    out: `shop.FindRequest.id = 1: its number is now 2. Old clients read and write 1
shop.FindResponse.id = 1: its number is now 2. Old clients read and write 1
shop.FindRequest.id = 2: is new, and old clients do not send it. Make it optional in the contract, or give it a default there
shop.FindRequest.id = 1: ${lost}
shop.FindResponse.id = 1: ${lost}
This breaks Protobuf clients of HEAD. A number must not change: restore d.proto from git, and export again`,
    errors: "",
  });
  await pipit("export", name, "e.proto");
  assert.match(
    (await pipit("check", name, "e.proto", "--against", "HEAD")).out,
    /^e\.proto does not exist in HEAD\. Omit/,
  );
  const unknown = await pipit("check", name, "d.proto", "--against", "nothing");
  assert.deepEqual([unknown.code, unknown.errors.split("\n")[0]], [2, 'Unknown git revision "nothing" for d.proto']);
});

test("a wrong command line says what is wrong", async () => {
  const wrong: readonly [args: string[], message: string][] = [
    [["import"], "import needs a .proto or .thrift file"],
    [["import", "a.txt"], "Unsupported file type: a.txt. Expected .proto or .thrift"],
    [["import", "none.proto"], "There is no file none.proto"],
    [["export", "a.ts"], "export needs a .json, .proto or .thrift file after the contract file"],
    [["check", "a.ts", "a.txt"], "Unsupported file type: a.txt. Expected .json, .proto or .thrift"],
    [["check", "none.ts", "a.proto"], "Cannot load none.ts"],
  ];
  for (const [args, message] of wrong) {
    const { code, errors } = await pipit(...args);
    assert.ok(code > 0 && errors.startsWith(message), errors);
  }
});

test("--service-prefix names the messages of a .proto, and is refused elsewhere", async () => {
  const name = contract("struct({ id: u32 })");
  assert.equal((await pipit("export", name, "prefixed.proto", "--service-prefix")).code, 0);
  assert.match(read("prefixed.proto"), /rpc Find\(OrdersFindRequest\) returns \(OrdersFindResponse\)/);
  for (const [command, file] of [
    ["export", "prefixed.thrift"],
    ["export", "prefixed.json"],
    ["check", "prefixed.proto"],
  ] as const) {
    const { code, errors } = await pipit(command, name, file, "--service-prefix");
    assert.equal(code, 2);
    assert.match(errors, /--service-prefix is an option of/);
  }
});
