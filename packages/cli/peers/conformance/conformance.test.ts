// Protobuf's own conformance suite, binary and JSON, on the unedited output of `pipit generate`.
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { pipit } from "../../test/pipit.ts";
import { modulesFolder } from "../modules-folder.ts";
import { modules } from "./modules.ts";

const folder = modulesFolder();
const protos = process.env["CONFORMANCE_PROTOS"] as string;
const [runner = "", ...runnerArgs] = JSON.parse(process.env["CONFORMANCE_RUNNER"] as string) as string[];
const beside = (name: string): string => fileURLToPath(new URL(name, import.meta.url));

async function generate(path: string, name: string): Promise<void> {
  const args = ["generate", join(protos, path, `${name}.proto`), "--out", join(folder, `${name}.ts`)];
  assert.equal((await pipit(args)).errors, "");
}

test("generated code passes all required and recommended cases, except those in expected-failures.txt", async () => {
  await generate("conformance", "conformance");
  for (const name of Object.values(modules)) await generate("google/protobuf", name);
  const options = ["--enforce_recommended", "--maximum_edition", "2023", "--output_dir", folder];
  const testee = [process.execPath, "--conditions=pipit-source", beside("testee.ts"), folder];
  const { status, stderr } = spawnSync(
    runner,
    [...runnerArgs, ...options, "--failure_list", beside("expected-failures.txt"), ...testee],
    { encoding: "utf8", maxBuffer: 2 ** 28 },
  );
  // The runner also fails if a case in the list passes, or does not exist.
  assert.equal(status, 0, stderr.replaceAll(/^(.{400}).+/gm, "$1…").slice(-20_000));
  // The first summary is that of the binary and JSON cases. A skipped case would not count as a failure.
  const [, passed, skipped] = /SUITE PASSED: (\d+) successes, (\d+) skipped/.exec(stderr) ?? [];
  assert.equal(skipped, "0");
  assert.ok(Number(passed) > 5000, `only ${passed} cases ran`);
});
