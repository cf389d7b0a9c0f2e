import assert from "node:assert/strict";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { isWindows } from "../tooling/platform.ts";
import { root } from "../tooling/repository.ts";
import { run } from "../tooling/run.ts";

const skip = isWindows && "The script needs bash";
const folder = mkdtempSync(join(tmpdir(), "pipit-extended-"));
after(() => rmSync(folder, { recursive: true, force: true }));
cpSync(join(root, ".ci/extended"), join(folder, ".ci/extended"));
writeFileSync(join(folder, ".ci/install-chromium"), "#!/bin/sh\n", { mode: 0o755 });
writeFileSync(join(folder, "npm"), '#!/bin/sh\n! echo "npm $*" | grep -qE "$FAILING" && echo "npm $*"\n', {
  mode: 0o755,
});

/** Runs the script with an npm that prints its arguments, or fails if they match `failing`. */
async function extended(stages: string[], failing = "^$") {
  const env = { PATH: `${folder}:${process.env["PATH"]}`, FAILING: failing };
  const result = await run("bash", [join(folder, ".ci/extended"), ...stages], { env });
  return { ...result, commands: result.output.match(/^npm .*/gm) ?? [] };
}

test("only the named stages run", { skip }, async () => {
  const { ok, commands } = await extended(["proxies", "hosts"]);
  assert.deepEqual({ ok, commands }, { ok: true, commands: ["npm run test:hosts", "npm run test:proxies"] });
});

test("a failed run goes on, and prints the command for its failed stages", { skip }, async () => {
  const { ok, output, commands } = await extended([], "hosts|long");
  assert.equal(ok, false);
  assert.equal(commands.at(-1), "npm run test:newcomer");
  assert.match(output, /: npm run test:extended -- hosts long\n$/);
});

test("an unknown stage is refused before any stage runs", { skip }, async () => {
  const { ok, output, commands } = await extended(["hosts", "proxy"]);
  assert.deepEqual({ ok, commands }, { ok: false, commands: [] });
  assert.match(output, /Unknown stage "proxy"\. Stages: .*proxies/);
});
