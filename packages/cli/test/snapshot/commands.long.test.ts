import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { pathToFileURL } from "node:url";
import { pipit } from "../pipit.ts";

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
      `import { service, string, unary } from "${import.meta.resolve("pipit")}";
import * as z from "${import.meta.resolve("zod")}";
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
  assertResult(await check(), 0, /Deploy servers first.*\nCompatible with Pipit clients of HEAD$/);
  write(find(8));
  await run("export");
  assertResult(await check(), 1, /breaking: shop.Shop\/find request.text: server requires maxLength 8/);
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
  assertResult(await run("check", "--accept", "shop.Shop/find"), 2, /is an option of "pipit export/);
  await run("export", "--accept", "shop.Shop/find");
  assertResult(await check(), 0, /accepted: /);
});

test("a snapshot of format version 1 is read however it was saved, and is not rewritten", async (t) => {
  const { file, run, check, commit } = await project(t);
  const validator = { properties: { text: { maxLength: 9, type: "string" } }, required: ["text"], type: "object" };
  const method = { errors: {}, idempotency: "none", kind: "unary", reply: { codec: "string" }, request: { validator } };
  const snapshot = { accepted: {}, methods: { "shop.Shop/find": method }, pipitSnapshot: 1 };
  const windows = `\uFEFF${JSON.stringify(snapshot, undefined, "\t").replaceAll("\n", "\r\n")}`;
  for (const bytes of [Buffer.from(JSON.stringify(snapshot)), Buffer.from(windows), Buffer.from(windows, "utf16le")]) {
    writeFileSync(file, bytes);
    commit();
    assertResult(await check(), 0, /is up to date\nCompatible/);
    assertResult(await run("export"), 0, /is up to date/);
    assert.deepEqual(readFileSync(file), bytes);
  }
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

test("a first snapshot passes, but a revision or file that was not fetched does not", async (t) => {
  const { folder, git, contract, check } = await project(t);
  assertResult(await check("HEAD~"), 0, /No clients were checked: .* does not exist in HEAD~/);
  git("clone", "--depth=1", pathToFileURL(folder).href, "clone");
  const inClone = (revision: string) =>
    pipit(["check", contract(), join(folder, "clone/api.json"), "--against", revision]);
  assertResult(await inClone("HEAD"), 0, /Compatible/);
  assertResult(await inClone("HEAD~"), 2, /This is a shallow clone/);
  const blob = git("rev-parse", "HEAD:api.json");
  rmSync(join(folder, ".git/objects", blob.slice(0, 2), blob.slice(2)), { force: true });
  assertResult(await check(), 1, /git cannot read/);
});
