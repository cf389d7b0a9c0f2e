import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../tooling/repository.ts";
import { run } from "../../tooling/run.ts";
import { copyApps } from "./app-processes.ts";
import { isTestedInFull, releasesSince } from "./sources.ts";
import { runTsc } from "./surface.ts";

/* The apps of earlier releases compile and run with today's packages. */

for (const release of releasesSince("0.2")) {
  const folder = copyApps(release);

  test(`the apps of ${release} compile`, async () => {
    const project = { extends: join(root, "tsconfig.json"), include: ["apps/*/src"] };
    const compilerOptions = { typeRoots: [join(root, "node_modules/@types")] };
    writeFileSync(join(folder, "tsconfig.json"), JSON.stringify({ ...project, compilerOptions }));
    const { ok, output } = await runTsc(folder);
    assert.ok(ok, output);
  });

  if (!isTestedInFull(release)) continue;

  // Their `--headless` checks and long tests are left out: they have fixed timeouts, which a busy machine exceeds.
  test(`the unit tests of the apps of ${release} pass`, async () => {
    const files = readdirSync(join(folder, "apps"), { recursive: true, encoding: "utf8" }).filter(
      (path) => /^\w+\/src\/.*\.test\.ts$/u.test(path) && !path.endsWith(".long.test.ts"),
    );
    writeFileSync(join(folder, "all.mjs"), files.map((path) => `import "./apps/${path}";\n`).join(""));
    const args = ["--conditions=pipit-source", "--import", "tsx", "--test-reporter=tap", "all.mjs"];
    const { ok, output } = await run("node", args, { cwd: folder, timeoutMs: 900_000 });
    assert.ok(ok, output);
    assert.match(output, /^# pass \d{3}/mu);
  });
}
