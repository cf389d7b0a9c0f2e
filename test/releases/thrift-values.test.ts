import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, test } from "node:test";
import { pathToFileURL } from "node:url";
import { run } from "../../tooling/run.ts";
import type { ThriftCommand } from "./programs/thrift-values.ts";
import { Releases } from "./releases.ts";
import { peer } from "./sources.ts";

/* Thrift values that 1.10 stored keep their meaning, also where today's parser resolves a name otherwise. */

const releases = new Releases([peer]);
const folder = mkdtempSync(join(tmpdir(), "pipit-thrift-values-"));
after(async () => {
  await releases[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

type Version = typeof peer | "today";

const user = "struct User { 1: uuid id, 2: list<uuid> ids, 3: map<uuid, uuid> byId }";
for (const [path, text] of Object.entries({
  "own.thrift": `typedef string uuid ${user}`,
  "built-in.thrift": user,
  "audit.thrift": 'include "old/bank.thrift" struct Audit {}',
  "bank.thrift": "struct Payment { 1: i32 account, 2: i32 amount }",
  "old/bank.thrift": "struct Payment { 1: i32 amount, 2: i32 account }",
})) {
  mkdirSync(dirname(join(folder, path)), { recursive: true });
  writeFileSync(join(folder, path), text);
}

/** Generates a module with a release's command, builds it for both releases, and returns its name. */
async function generate(generator: Version, name: string, ...inputs: readonly string[]): Promise<string> {
  const out = join(folder, `${name}.ts`);
  const args = [releases.command(generator), "generate", ...inputs, "--out", out];
  const { ok, output } = await run("node", args, { cwd: folder });
  assert.ok(ok, output);
  for (const release of [peer, "today"] as const) await releases.add(release, [out]);
  return name;
}

// Nothing may be awaited after the first test is defined: `after` runs as soon as no test is pending.
const earlier = await generate(peer, "earlier", "own.thrift");
const regenerated = await generate("today", "regenerated", "own.thrift");
const withoutTypedef = await generate("today", "without-typedef", "built-in.thrift");
const hidden = await generate(peer, "hidden", "audit.thrift", "bank.thrift");
const oldBank = await generate("today", "old-bank", "old/bank.thrift");
const programs = {
  [peer]: await releases.start(peer, "thrift-values"),
  today: await releases.start("today", "thrift-values"),
};

function ask(release: Version, name: string, command: Omit<ThriftCommand, "module">): Promise<unknown> {
  const module = pathToFileURL(join(releases.folder(release), `${name}.js`)).href;
  return programs[release].request({ module, ...command });
}

const id = "123e4567-e89b-12d3-a456-426614174000";
const byId: [string, string][] = [[id, id]];

for (const protocol of ["binary", "compact"] as const) {
  const users = { struct: "User", protocol };

  test(`${protocol}: the ids that ${peer} stored under typedef string uuid open, with its module and a new one`, async () => {
    for (const [value, expected] of [
      [{ id }, { id }],
      [{ ids: [id] }, { ids: [id] }],
      [{ byId }, { byId: { [id]: id } }],
    ] as const) {
      const hex = (await ask(peer, earlier, { ...users, value })) as string;
      for (const module of [earlier, regenerated]) {
        assert.deepEqual(await ask("today", module, { ...users, hex }), [expected]);
      }
    }
  });

  test(`${protocol}: without the typedef, today writes the bytes that ${peer} wrote with it`, async () => {
    const value = { id, ids: [id], byId };
    const hex = await ask(peer, earlier, { ...users, value });
    assert.equal(typeof hex, "string");
    assert.equal(await ask("today", withoutTypedef, { ...users, value }), hex);
  });

  test(`${protocol}: a struct that ${peer} encoded by another file is refused, and opens with that file`, async () => {
    const payments = { struct: "Payment", protocol };
    const hex = (await ask(peer, hidden, { ...payments, value: { account: 7, amount: 100 } })) as string;
    const { thrown } = (await ask("today", hidden, { ...payments, hex })) as { thrown: string };
    assert.match(thrown, /Values that Pipit has stored have the ids of 2\/bank\.thrift/u);
    assert.deepEqual(await ask("today", oldBank, { ...payments, hex }), [{ account: 7, amount: 100 }]);
  });
}
