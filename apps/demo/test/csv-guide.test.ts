import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";

const guide = readFileSync(new URL("../csv.md", import.meta.url), "utf8");
const folder = mkdtempSync(join(tmpdir(), "pipit-demo-test-"));
after(() => rmSync(folder, { recursive: true }));

function block(language: string): string {
  const code = new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\`$`, "m").exec(guide)?.[1];
  assert.ok(code, `csv.md has no ${language} block`);
  return code;
}

test("the file, the plan and the command of csv.md give its overview", async () => {
  writeFileSync(join(folder, "shafts.csv"), block("csv"));
  writeFileSync(join(folder, "plan.json"), block("json"));
  const args = block("sh").trim().replace("npm run demo -- ", "").split(" ");
  const { stdout } = await promisify(execFile)(
    process.execPath,
    ["--conditions=pipit-source", "--import", "tsx", "src/main.ts", ...args],
    { cwd: fileURLToPath(new URL("../", import.meta.url)), env: { ...process.env, INIT_CWD: folder } },
  );
  assert.ok(stdout.includes(`\n\n${block("text")}\n`), stdout);
  for (const name of ["report.html", "violations.csv"]) assert.ok(existsSync(join(folder, "report", name)));
});
