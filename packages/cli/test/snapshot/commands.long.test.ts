import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { pipit } from "../pipit.ts";

const unchanged = /^No changes found\. Compatible with the clients of HEAD\.\n.*pipit help check$/;

const find = (max: number): string => `find: unary(z.object({ text: z.string().max(${max}) }), string)`;

/** A git repository with an empty first commit, and then a snapshot of `find(9)`. */
async function project(t: TestContext) {
  const folder = mkdtempSync(join(tmpdir(), "pipit-snapshot-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, "api.json");
  const identity = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
  const git = (...args: string[]) =>
    execFileSync("git", [...identity, ...args], { cwd: folder, encoding: "utf8", stdio: "pipe" }).trim();
  let version = 0;
  // Node caches modules, so each version gets a new name.
  const contract = (): string => join(folder, `api${version}.mjs`);
  const run = (command: string, ...flags: string[]) => pipit([command, contract(), file, ...flags]);
  function write(methods: string): void {
    version++;
    writeFileSync(
      contract(),
      `import { optional, service, string, struct, unary } from "${import.meta.resolve("pipit")}";
import * as z from "${import.meta.resolve("zod")}";
import * as mini from "${import.meta.resolve("zod/mini")}";
export const Shop = service("shop.Shop", { ${methods} });`,
    );
  }
  function commit(): void {
    git("add", ".");
    git("commit", "--allow-empty", "-m", "change");
  }
  git("init");
  commit();
  write(find(9));
  assertResult(await run("export"), 0, /was written/);
  commit();
  return {
    folder,
    file,
    git,
    contract,
    run,
    write,
    commit,
    check: (revision = "HEAD") => run("check", "--against", revision),
  };
}

function assertResult(result: Awaited<ReturnType<typeof pipit>>, code: number, text: RegExp): void {
  assert.match(result.out + result.errors, text);
  assert.equal(result.code, code);
}

test("check fails for a stale snapshot, and for a breaking change", async (t) => {
  const { run, write, check } = await project(t);
  write(find(10));
  assertResult(await check(), 1, /is stale for shop.Shop\/find/);
  await run("export");
  assertResult(
    await check(),
    0,
    /^changed: .* maxLength was 9, and is now 10\nCompatible with the clients of HEAD\. Deploy servers first\.\n.*pipit help check$/,
  );
  write(find(8));
  await run("export");
  assertResult(await check(), 1, /breaking: shop.Shop\/find request.text: server requires maxLength 8/);
  assertResult(await check(), 1, /run "pipit export .+ --accept shop.Shop\/find"$/);
  assertResult(await run("check"), 0, /No clients were checked: pass --against/);
});

test("--accept excuses a method only against revisions with a lower count", async (t) => {
  const { run, write, check, commit } = await project(t);
  write(find(8));
  await run("export", "--accept", "shop.Shop/find");
  assertResult(await check(), 0, /accepted: shop.Shop\/find request.text/);
  commit();
  write("other: unary(string, string)");
  await run("export", "--accept", "shop.Shop/other");
  assertResult(await check(), 1, /breaking: shop.Shop\/find: the method was removed/);
  assertResult(await check("HEAD~"), 0, /accepted: /);
});

test("--accept takes a method that an earlier export dropped, and no misspelt one", async (t) => {
  const { run, write, check } = await project(t);
  write("");
  await run("export");
  assertResult(await run("export", "--accept", "shop.Shop/fnd"), 2, /no method "shop.Shop\/fnd"/);
  assertResult(await run("check", "--accept", "shop.Shop/find"), 2, /is an option of export, but not of check/);
  await run("export", "--accept", "shop.Shop/find");
  assertResult(await check(), 0, /accepted: /);
});

test("a snapshot of format version 1 is read in any layout, and is not rewritten", async (t) => {
  const { file, run, check, commit } = await project(t);
  const validator = { properties: { text: { maxLength: 9, type: "string" } }, required: ["text"], type: "object" };
  const method = { errors: {}, idempotency: "none", kind: "unary", reply: { codec: "string" }, request: { validator } };
  const snapshot = { accepted: {}, methods: { "shop.Shop/find": method }, pipitSnapshot: 1 };
  const windows = `\uFEFF${JSON.stringify(snapshot, undefined, "\t").replaceAll("\n", "\r\n")}`;
  for (const bytes of [Buffer.from(JSON.stringify(snapshot)), Buffer.from(windows)]) {
    writeFileSync(file, bytes);
    commit();
    assertResult(await check(), 0, unchanged);
    assertResult(await run("export"), 0, /is up to date/);
    assert.deepEqual(readFileSync(file), bytes);
  }
  writeFileSync(file, windows, "utf16le");
  assertResult(await run("export"), 1, /is not valid UTF-8\. Save the file as UTF-8/);
});

test("a file that is no readable snapshot is reported, and never overwritten", async (t) => {
  const { file, run, check } = await project(t);
  for (const [text, message] of [
    ['{ "name": "shop" }', /is not a snapshot/],
    ["null", /is not a snapshot/],
    ["{", /is not valid JSON/],
    ["{\n<<<<<<< HEAD\n", /has a merge conflict/],
    ['{ "pipitSnapshot": 2 }', /format version 2.*Upgrade Pipit/],
    ['{ "pipitSnapshot": 1, "accepted": {}, "methods": { "a/b": null } }', /is damaged/],
  ] as const) {
    writeFileSync(file, text);
    assertResult(await check(), 1, message);
    assertResult(await run("export"), 1, message);
    assert.equal(readFileSync(file, "utf8"), text);
  }
  rmSync(file);
  assertResult(await check(), 1, /is missing or empty. Run "pipit export/);
});

test("a revision fails the check if it lacks the file, or was not fetched", async (t) => {
  const { folder, git, contract, check } = await project(t);
  assertResult(await check("HEAD~"), 1, /No clients were checked: .* does not exist in HEAD~\. Omit --against/);
  git("clone", "--depth=1", pathToFileURL(folder).href, "clone");
  const inClone = (revision: string) =>
    pipit(["check", contract(), join(folder, "clone/api.json"), "--against", revision]);
  assertResult(await inClone("HEAD"), 0, /Compatible/);
  assertResult(await inClone("HEAD~"), 2, /This is a shallow clone/);
  const blob = git("rev-parse", "HEAD:api.json");
  rmSync(join(folder, ".git/objects", blob.slice(0, 2), blob.slice(2)), { force: true });
  assertResult(await check(), 1, /git cannot read/);
});

test("a .proto or .thrift file that git cannot read fails the check, as a snapshot does", async (t) => {
  const { folder, git, contract, write, commit } = await project(t);
  write("find: unary(struct({ id: string }), struct({ id: string }))");
  for (const name of ["api.proto", "api.thrift"]) {
    const run = (command: string, ...flags: string[]) => pipit([command, contract(), join(folder, name), ...flags]);
    await run("export");
    assertResult(await run("check", "--against", "HEAD"), 1, /does not exist in HEAD/);
    commit();
    // The objects that a blobless clone and a treeless clone lack.
    for (const id of [git("rev-parse", `HEAD:${name}`), git("rev-parse", "HEAD^{tree}")]) {
      const object = join(folder, ".git/objects", id.slice(0, 2), id.slice(2));
      const bytes = readFileSync(object);
      rmSync(object, { force: true });
      assertResult(await run("check", "--against", "HEAD"), 1, /git cannot read/);
      writeFileSync(object, bytes);
    }
  }
});

test("the check finds the old file with the variables that git sets for hooks", async (t) => {
  const { folder, git, contract, write, commit } = await project(t);
  mkdirSync(join(folder, "svc"));
  await pipit(["export", contract(), join(folder, "svc/shop.json")]);
  commit();
  git("worktree", "add", "linked");
  git("clone", "--bare", ".", "bare.git");
  mkdirSync(join(folder, "deployed"));
  git("--git-dir=bare.git", "--work-tree=deployed", "checkout", "--force");
  write("");
  const [home, environment] = [process.cwd(), process.env];
  const linked = { GIT_DIR: join(folder, ".git/worktrees/linked") };
  for (const [cwd, file, variables] of [
    ["linked", "svc/shop.json", linked],
    ["linked/svc", "shop.json", linked],
    [".", "svc/shop.json", { GIT_DIR: ".git", GIT_WORK_TREE: ".", GIT_INDEX_FILE: ".git/index" }],
    ["deployed", "svc/shop.json", { GIT_DIR: "../bare.git" }],
  ] as const) {
    process.chdir(join(folder, cwd));
    process.env = { ...environment, ...variables };
    const result = await pipit(["check", contract(), file, "--against", "HEAD"]).finally(() => {
      process.chdir(home);
      process.env = environment;
    });
    assertResult(result, 1, /breaking: shop.Shop\/find: the method was removed/);
  }
});

/** Methods `m0`, `m1`, …, whose requests have a refinement. */
const refinedMethods = (count: number): string =>
  Array.from({ length: count }, (_, i) => `m${i}: unary(z.string().refine(Boolean), string)`).join();

test("the check lists what breaks and what is new, and has one line for each kind of the rest", async (t) => {
  const { run, write, check, commit } = await project(t);
  write(`${find(9)}, ${refinedMethods(100)}`);
  await run("export");
  commit();
  write(`${find(8)}, ${refinedMethods(200).replace("(Boolean)", "(Boolean).refine(isNaN)")}`);
  await run("export");
  const { code, out } = await check();
  assert.equal(code, 1);
  assert.deepEqual(out.split("\n").slice(0, -1), [
    "added: shop.Shop/m100, shop.Shop/m101, shop.Shop/m102, shop.Shop/m103, shop.Shop/m104 and 95 more",
    "breaking: shop.Shop/find request.text: server requires maxLength 8, client allows 9",
    "breaking: shop.Shop/m0 request: a refinement is new, so old clients' calls may fail. " +
      "Apply it in the handler, or to a new field",
  ]);
  assertResult(await run("check"), 0, /^\S+ is up to date\. No clients were checked: pass --against REF$/);
});

test("a snapshot without hiddenRules, as release 1.3 wrote it, is not stale, and its rules are not new", async (t) => {
  const { file, run, write, check, commit } = await project(t);
  const method = (b: string): string => `m: unary(z.object({ a: z.string().trim().refine(Boolean), b: ${b} }), string)`;
  write(method("z.string()"));
  await run("export");
  const earlier: unknown = JSON.parse(readFileSync(file, "utf8"), (key, value: unknown) =>
    key === "hiddenRules" ? undefined : value,
  );
  writeFileSync(file, JSON.stringify(earlier));
  commit();
  assertResult(await check(), 0, unchanged);
  assertResult(await run("export"), 0, /was written/);
  assertResult(await check(), 0, unchanged);
  write(method("z.string().refine(Boolean)"));
  await run("export");
  assertResult(await check(), 1, /breaking: shop.Shop\/m request.b: a refinement is new/);
});

test("hidden rules are stored outside the methods, which release 1.3 compares in full", async (t) => {
  const { file, run, write, check, commit } = await project(t);
  const method = (rules: string): string => `m: unary(z.object({ a: z.string()${rules} }), string)`;
  write(method(".trim()"));
  await run("export");
  commit();
  const stored = JSON.parse(readFileSync(file, "utf8")) as Record<string, unknown>;
  assert.doesNotMatch(JSON.stringify(stored["methods"]), /hiddenRules/);
  assert.deepEqual(stored["hiddenRules"], { "shop.Shop/m request": { "$.a": ["a transform"] } });
  assertResult(await run("export"), 0, /is up to date/);
  write(method(".trim().refine(Boolean)"));
  assertResult(await check(), 1, /request.a: a refinement is new.* is stale for shop.Shop\/m/s);
  writeFileSync(file, JSON.stringify({ ...stored, hiddenRules: { "shop.Shop/m request": null } }));
  assertResult(await check(), 1, /is damaged: "hiddenRules"/);
});

test("export and check warn of messages without a description, and do not call them compatible", async (t) => {
  const { run, write, check, commit } = await project(t);
  for (const [method, warning] of [
    ["unary()", /warning: changes of shop.Shop\/find request and .* cannot be judged: declared by types alone/],
    ["unary(mini.string(), mini.string())", /cannot be judged: .* For "zod\/mini", install the same version of zod/],
  ] as const) {
    write(`find: ${method}`);
    assertResult(await run("export"), 0, warning);
    commit();
    assertResult(await check(), 0, warning);
    assertResult(await check(), 0, /\nNo messages were checked against HEAD/);
  }
  write("find: unary(z.string().trim(), z.string())");
  await run("export");
  const { out } = await check();
  assert.match(out, /cannot be judged: the old snapshot has no description/);
  assert.doesNotMatch(out, /is new|was removed|Compatible/);
});

test("a stale snapshot names the path that differs, and a default that the module may compute", async (t) => {
  const { run, write } = await project(t);
  for (const [type, expected] of [
    [
      (n: number) => `z.object({ rows: z.array(z.object({ at: z.date().default(new Date(${n})) })) })`,
      /request.rows\[\].at: the default differs/,
    ],
    [
      (n: number) => `struct({ row: struct({ id: optional(string, { default: "${n}" }) }) })`,
      /request.row.id: the default differs/,
    ],
    [
      (n: number) => `z.object({ a: z.string().max(${n}).default("a"), b: z.string() })`,
      /request.a: differs from the file/,
    ],
    [(n: number) => `z.object({ a: z.string()${".refine(Boolean)".repeat(n)} })`, /request.a: differs from the file/],
  ] as const) {
    write(`find: unary(${type(1)}, string)`);
    await run("export");
    write(`find: unary(${type(2)}, string)`);
    assertResult(await run("check"), 1, expected);
  }
});

test("the check of a .proto against a revision lists every unverified part, since any may be new", async (t) => {
  const { folder, contract, write, commit } = await project(t);
  const fields = Array.from({ length: 20 }, (_, i) => `f${i}: z.string().catch("")`).join();
  write(`find: unary(z.object({ ${fields} }), z.object({}))`);
  const run = (command: string, ...flags: string[]) =>
    pipit([command, contract(), join(folder, "api.proto"), ...flags]);
  await run("export");
  commit();
  assert.equal((await run("check")).out.match(/request\.f\d+/g)?.length, 20);
  assertResult(
    await run("check", "--against", "HEAD"),
    0,
    /^Not verified: (?:\S+ request\.f\d+[,:] ){20}.*\n.* matches /,
  );
});

test("the help of check lists what it cannot judge", async () => {
  for (const args of [
    ["help", "check"],
    ["check", "--help"],
  ])
    assertResult(await pipit(args), 0, /^Usage: pipit check [^]*the code of refinements[^]*OpenAPI/);
  assertResult(await pipit(["help"]), 0, /^Usage: pipit COMMAND[^]*help check/);
});
