import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test, type TestContext } from "node:test";
import { acceptance, withAccepted } from "../../src/idl/accepted.ts";
import { pipit } from "../pipit.ts";

const optional = (...names: string[]): string => names.map((name) => `${name}: p.optional(p.string)`).join();

/** A git repository with an empty commit, and then an exported file whose `Order` has the fields `id` and `note`. */
async function project(t: TestContext, name: string) {
  const folder = mkdtempSync(join(tmpdir(), "pipit-accept-"));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  const file = join(folder, name);
  const settings = ["-c", "user.name=test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
  const git = (...args: string[]) => execFileSync("git", [...settings, ...args], { cwd: folder, stdio: "pipe" });
  let version = 0;
  // Node caches modules, so each version gets a new name.
  const contract = (): string => join(folder, `api${version}.mjs`);
  const read = (): string => readFileSync(file, "utf8");
  async function run(expected: number, command: string, ...flags: string[]): Promise<string> {
    const { code, out, errors } = await pipit([command, contract(), file, ...flags]);
    assert.equal(code, expected, out + errors);
    return out + errors;
  }
  async function publish(fields: string, method = "buy", expected = 0): Promise<string> {
    version++;
    writeFileSync(
      contract(),
      `import * as p from "${import.meta.resolve("pipit")}";
export const Order = p.struct({ ${fields} });
export const Shop = p.service("shop.Shop", { ${method}: p.unary(Order, p.bool) });`,
    );
    return run(expected, "export");
  }
  function commit(): void {
    git("add", ".");
    git("commit", "--allow-empty", "-m", "change");
  }
  const check = (expected: number, revision = "HEAD") => run(expected, "check", "--against", revision);
  git("init");
  commit();
  await publish(`id: p.i32, ${optional("note")}`);
  commit();
  return {
    run,
    read,
    publish,
    commit,
    restore: () => git("restore", name),
    check,
    edit: (from: string | RegExp, to: string) => writeFileSync(file, read().replace(from, to)),
    /** Exports with the flags that a failed check prints. */
    accept: async () => run(0, "export", ...(/run ".*? (--accept .*)"$/m.exec(await check(1))?.[1]?.split(" ") ?? [])),
  };
}

for (const [name, subject, id, renumberedId] of [
  ["api.proto", "shop.Order.id", "id = 1", "id = 9"],
  ["api.thrift", "Order.id", /1(: .*i32 id)/, "9$1"],
] as const) {
  test(`--accept excuses a finding in ${name} only against revisions with a lower count`, async (t) => {
    const { run, read, publish, commit, check, edit } = await project(t, name);
    const accept = () => run(0, "export", "--accept", subject);
    edit(id, renumberedId);
    await accept();
    assert.match(await check(0), /^accepted: \S*Order\.id = 1/m);
    commit();

    // The comment must survive an export that adds a declaration.
    await publish(`id: p.i32, ${optional("note")}, gift: p.optional(p.struct({ to: p.string }))`);
    await check(0);
    edit("9", "8");
    await check(0, "HEAD~");
    await accept();
    await check(0);
    assert.match(read(), /\n\n\/\/ Pipit: accepted \S*Order\.id \(2\)\n/);
    assert.match(await run(0, "export"), /is up to date/);
  });

  test(`an accepted false alarm in ${name} hides no renumbered field, and nothing hides a mismatch`, async (t) => {
    const { run, publish, check, edit, accept } = await project(t, name);
    await publish(`id: p.i32, ${optional("coupon")}`);
    assert.match(await check(1), /^\S*Order.*coupon/m);
    await accept();
    await check(0);
    edit(id, renumberedId);
    assert.match(await check(1), /^\S*Order\.id = 1: its number is now 9/m);
    assert.doesNotMatch(await check(1), /--accept/);
    await run(0, "export", "--accept", subject);
    await check(0);
    await run(0, "export", "--accept", "shop.Shop/buy");
    edit(/\w+32 id/, "string id");
    await check(1);
  });

  test(`one command accepts a removed method of ${name} and a possible rename`, async (t) => {
    const { publish, commit, check, edit, accept } = await project(t, name);
    await publish(`id: p.i32, ${optional("note")}`, "order");
    commit();
    await publish(`id: p.i32, ${optional("coupon")}`, "order");
    edit(/.* buy\(.*\n/i, "");
    await accept();
    assert.match(await check(0), /^accepted: \S+ was removed.*\naccepted: .*coupon/m);
  });
}

test("a lost zero that every revision shows stays accepted, unlike later changes of its field", async (t) => {
  const { publish, commit, check, edit, accept } = await project(t, "api.proto");
  edit("optional int32 id", "int32 id");
  commit();
  await publish(`id: p.optional(p.i32), ${optional("note")}`);
  await accept();
  commit();
  assert.match(await check(0), /^accepted: shop\.Order\.id = 1: .*zero/m);
  edit("id = 1", "id = 9");
  await check(1);
});

test("no earlier acceptance of a field hides its lost zero", async (t) => {
  const { run, publish, commit, check, edit } = await project(t, "api.proto");
  edit("optional int32 id", "int32 id");
  await run(0, "export", "--accept", "shop.Order.id", "--accept", "strict:shop.Order.id");
  commit();
  await publish(`id: p.optional(p.i32), ${optional("note")}`);
  assert.match(await check(1), /--accept always:shop\.Order\.id"/);
});

test("an accepted possible rename does not let another field take the number", async (t) => {
  const { publish, check, edit, accept } = await project(t, "api.proto");
  await publish(`id: p.i32, ${optional("coupon")}`);
  await accept();
  edit(/reserved .*/, "");
  edit("coupon = 3", "coupon = 2");
  assert.match(await check(1), /^shop\.Order\.note = 2: was renamed to coupon/m);
});

test("an accepted false alarm in a snapshot hides no break, and no rename of another field", async (t) => {
  const { run, publish, commit, check, accept } = await project(t, "api.json");
  await publish(`id: p.i32, ${optional("coupon")}`);
  assert.match(await check(1), /json --accept strict:shop\.Shop\/buy\.request\.note"/);
  await run(2, "export", "--accept", "strict:shop.Shop/buyer.request.note");
  await accept();
  await check(0);
  commit();
  await publish(`id: p.i32, note: p.optional(p.bool), ${optional("coupon")}`);
  assert.match(await check(1, "HEAD~"), /^breaking: \S+ request\.note/m);
  await publish(optional("coupon"));
  assert.match(await check(1, "HEAD~"), /json --accept strict:shop\.Shop\/buy\.request\.id"/);
  await run(0, "export", "--accept", "shop.Shop/buy");
  await check(0, "HEAD~");
});

test("the export says how to bring back a removed field or enum value", async (t) => {
  const { publish, commit, check, restore } = await project(t, "api.proto");
  const fields = `id: p.i32, ${optional("note")}, size: p.enumeration(["s", "m"])`;
  await publish(fields);
  commit();
  await publish('id: p.i32, size: p.enumeration(["s"])');
  const refusal = await publish(fields, "buy", 1);
  assert.match(refusal, /note is reserved.*restore the file from git/);
  assert.match(refusal, /SIZE_M is reserved.*restore the file from git/);
  restore();
  await publish(fields);
  await check(0);
});

test("the check fails if the revision lacks the file, and --accept takes only a name", async (t) => {
  const { run, read, check } = await project(t, "api.proto");
  assert.match(await check(1, "HEAD~"), /does not exist in HEAD~\. Omit --against/);
  const before = read();
  for (const name of ["", "shop.Order.id = 1", "a\nb"]) await run(2, "export", "--accept", name);
  assert.equal(read(), before);
});

test("accepting keeps a file's line endings, and the reasons after its counts", () => {
  assert.equal(
    withAccepted("// Pipit: accepted A (9): unused\r\nstruct A {}\r\n", ["A", "A.b", "A.b"]),
    "// Pipit: accepted A (10): unused\r\nstruct A {}\r\n\r\n// Pipit: accepted A.b (1)\r\n",
  );
});

test("the highest count holds if a merge has kept several", () => {
  const fileOf = (...counts: number[]) =>
    Buffer.from(counts.map((count) => `// Pipit: accepted A (${count})\n`).join(""));
  assert.equal(acceptance(fileOf(2, 1), fileOf(2))({ text: "A was removed", kind: "break" }), false);
  assert.equal(acceptance(fileOf(1), fileOf(2, 1))({ text: "A was removed", kind: "break" }), true);
});
