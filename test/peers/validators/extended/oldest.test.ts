import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { filesUnder, root, testFolders } from "../../../../tooling/repository.ts";
import { run } from "../../../../tooling/run.ts";
import { oldest, runs } from "./versions.ts";

/* The tests of `npm test` that use Zod or Valibot also pass with the oldest releases that the manual names. */

const zodFolders = JSON.parse(process.env["ZOD"] ?? "{}") as Readonly<Record<string, string>>;
const program = fileURLToPath(new URL("programs/run-tests.ts", import.meta.url));
/** The error of a test that calls a function which this release lacks. Pipit itself never imports Zod or Valibot. */
const lacksFunction = /^ +error: '[zv]\.\w+ is not a function'$/mu;
const textOf = (path: string): string => readFileSync(join(root, path), "utf8");
const files = testFolders()
  .filter((folder) => folder !== "test/repository")
  .flatMap(filesUnder)
  .filter((path) => path.endsWith(".test.ts") && !path.includes(".long."))
  .filter((path) => /^import .* from "(zod|valibot|\.\/5-once-replays|\.\/secrets)/mu.test(textOf(path)));

describe(`with Valibot ${oldest.valibot}`, { concurrency: true }, () => {
  for (const { zod, only, except, failures } of runs) {
    test(`with Zod ${zod}, only the tests fail that versions.ts lists, or that call a later function`, async () => {
      const validators = {
        zod: zodFolders[zod],
        "zod/mini": zodFolders[zod === oldest.zod3 ? oldest.zod4 : zod],
        "zod/v3": zodFolders[oldest.zod3],
        valibot: process.env["VALIBOT"],
      };
      const selected = files.filter((path) => (only?.test(textOf(path)) ?? true) && !except?.test(textOf(path)));
      const args = ["--conditions=pipit-source", "--import", "tsx", "--test-reporter=tap", program, ...selected];
      const env = { VALIDATORS: JSON.stringify(validators) };
      const { output } = await run("node", args, { env, timeoutMs: 2_400_000 });
      assert.match(output.slice(-2000), /^# pass \d{2}/mu);

      const reports: readonly string[] = output.match(/(?<=^not ok \d+ - ).*(\n .*)*/gmu) ?? [];
      const unexpected = reports.filter(
        (report) => !lacksFunction.test(report) && !failures.some((name) => report.startsWith(name)),
      );
      const notFailed = failures.filter((name) => !reports.some((report) => report.startsWith(name)));
      assert.ok(unexpected.length === 0, unexpected.join("\n"));
      assert.deepEqual(notFailed, []);
      assert.match(output.slice(-2000), /^# cancelled 0$/mu);
    });
  }
});
