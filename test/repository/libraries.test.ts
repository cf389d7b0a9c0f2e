// The installer of the recipes' libraries, with an npm that records its arguments and installs version 9.0.0 of everything.
// Runs in its own process: it changes `PATH` and `TMPDIR`.
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { delimiter, join } from "node:path";
import { after, test } from "node:test";
import { isWindows } from "../../tooling/platform.ts";
import { peerTests } from "../../scripts/support/test-files.ts";

const skip = isWindows && "The fake npm needs sh";
const bin = mkdtempSync(join(tmpdir(), "pipit-npm-"));
after(() => rmSync(bin, { recursive: true }));
const npm = `#!/bin/sh
cd "$3" || exit 1
printf '%s\\n' "$@" >arguments
for argument; do
  case $argument in
    missing@*) echo "No such package"; exit 1 ;;
    ?*@*) mkdir -p "node_modules/\${argument%@*}" && echo '{ "version": "9.0.0" }' >"node_modules/\${argument%@*}/package.json" ;;
  esac
done
`;
writeFileSync(join(bin, "npm"), npm, { mode: 0o755 });
process.env["PATH"] = `${bin}${delimiter}${process.env["PATH"]}`;
// The installer keeps its cache in the temporary folder, where it may belong to another user. It reads this on import.
process.env["TMPDIR"] = bin;
const { installLibraries, takeLatestReleases } = await import("../../tooling/libraries.ts");

const argumentsOf = (folder: string) => readFileSync(join(folder, "arguments"), "utf8").split("\n");
const packages = ["@scope/web@1.2.3", "orm@7.1.0"];

test("pinned versions are installed once", { skip }, async (t) => {
  delete process.env["PIPIT_LIBRARIES"];
  const name = `test-${process.pid}`;
  const folder = await installLibraries(name, packages, { latest: { orm: "7" } });
  t.after(() => rmSync(folder, { recursive: true }));
  assert.deepEqual(
    argumentsOf(folder).filter((word) => word.includes("@")),
    packages,
  );
  assert.equal(await installLibraries(name, packages), folder);
  assert.deepEqual(takeLatestReleases(), []);
});

test("latest releases come from no cache, keep a declared major version, and are reported", { skip }, async () => {
  process.env["PIPIT_LIBRARIES"] = "latest";
  const folder = await installLibraries("test", packages, { latest: { orm: "7" } });
  assert.deepEqual(argumentsOf(folder).slice(-4), ["--prefer-online", "@scope/web@latest", "orm@7", ""]);
  assert.deepEqual(takeLatestReleases(), [
    { name: "@scope/web", pinned: "1.2.3", version: "9.0.0" },
    { name: "orm", pinned: "7.1.0", version: "9.0.0" },
  ]);
  assert.notEqual(await installLibraries("test", packages, { latest: { orm: "7" } }), folder);
  await assert.rejects(installLibraries("test", ["missing@1.0.0"]), /Cannot install missing@latest: No such package/);
});

test("--recipes selects the folders that use the installer, extended or not", () => {
  const folders = peerTests(["--recipes"]);
  assert.ok(folders.has("packages/pipit/peers/extended"));
  assert.ok(folders.has("test/peers/migration"));
  assert.ok(!folders.has("packages/thrift/peers"));
});
