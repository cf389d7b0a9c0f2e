import assert from "node:assert/strict";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { isWindows } from "../../tooling/platform.ts";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";

const skip = isWindows && "The script needs bash";
const folder = mkdtempSync(join(tmpdir(), "pipit-ci-"));
after(() => rmSync(folder, { recursive: true, force: true }));
cpSync(join(root, ".ci"), join(folder, ".ci"), { recursive: true });
writeFileSync(join(folder, ".ci/install-chromium"), "#!/bin/sh\n");
writeFileSync(join(folder, "npm"), '#!/bin/sh\necho "ran npm $*" && [ "$*" != "$FAILING" ]\n', { mode: 0o755 });
writeFileSync(
  join(folder, ".ci/stages"),
  `unit    ci        1  echo ran unit
files   ci        2  echo ran
    {a,b}.test.ts
    c.test.ts
# A comment.
broken  extended  1  echo ran broken && false
counted extended  1  echo ran counted && echo '# pass 7'
waiting extended  2  echo ran waiting && echo '# fail 2' && false
lost    other     3  echo ran lost
`,
);

/** Runs a script of `.ci` with an npm that only prints its arguments, and fails if they are `failing`. */
async function start(script: string, args: readonly string[] = [], failing = "") {
  const env = { PATH: `${folder}:${process.env["PATH"]}`, FAILING: failing };
  const result = await run("bash", [join(folder, ".ci", script), ...args], { env });
  return { ...result, ran: result.output.match(/(?<=^ran ).*/gm) ?? [] };
}

test("CI installs, and then runs its own tier in both lanes", { skip }, async () => {
  const { ok, ran, output } = await start("run");
  assert.deepEqual({ ok, ran }, { ok: true, ran: ["npm ci", "unit", "a.test.ts b.test.ts c.test.ts"] });
  assert.match(output, /\n== total: \d+ s; CPU time: \d+ s user, \d+ s system\n4 passed, 0 failed\n$/);
});

test("CI fails, and runs no stage, if it cannot install", { skip }, async () => {
  const { ok, ran, output } = await start("run", [], "ci");
  assert.deepEqual({ ok, ran }, { ok: false, ran: ["npm ci"] });
  assert.match(output, /\n0 passed, 1 failed\n$/);
});

test("only the named stages run, and their tests are counted", { skip }, async () => {
  const { ok, ran, output } = await start("extended", ["counted", "unit"]);
  assert.deepEqual({ ok, ran }, { ok: true, ran: ["unit", "counted"] });
  assert.match(output, /\n8 passed, 0 failed\n$/);
});

test("a run goes on after a failure in either lane, and prints the command that repeats it", { skip }, async () => {
  const { ok, ran, output } = await start("extended");
  assert.deepEqual({ ok, ran }, { ok: false, ran: ["broken", "counted", "waiting"] });
  assert.match(output, /: \.ci\/run (broken waiting|waiting broken)\n8 passed, 3 failed\n$/);
});

test("a stage that no lane has run to its end has failed", { skip }, async () => {
  const { ok, ran, output } = await start("run", ["unit", "lost"]);
  assert.deepEqual({ ok, ran }, { ok: false, ran: ["unit"] });
  assert.match(output, /: \.ci\/run lost\n1 passed, 1 failed\n$/);
});

test("arguments reach the command of a single stage as they are", { skip }, async () => {
  const { ok, ran } = await start("run", ["unit", "--", "--name", "a  $HOME; *"]);
  assert.deepEqual({ ok, ran }, { ok: true, ran: ["unit --name a  $HOME; *"] });
  assert.match((await start("run", ["ci", "--", "--name"])).output, /^Arguments after -- need exactly one stage\n$/);
});

test("an unknown stage is refused before any stage runs", { skip }, async () => {
  const { ok, ran, output } = await start("run", ["unit", "units"]);
  assert.deepEqual({ ok, ran }, { ok: false, ran: [] });
  assert.match(output, /Unknown stage "units"\. Stages: unit files /);
});
