// `shop.gen.ts`, which the protocol suites use, must be exactly what `pipit generate` writes for a real jar.
// Set UPDATE=1 to rewrite it.
import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";

test("shop.gen.ts is up to date", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "pipit-jar-"));
  t.after(() => rmSync(folder, { recursive: true }));
  // The jar is older than the provider: it lacks the subclasses and the enum constant whose names start with "newer".
  const classes = join(process.env["DUBBO_3_CLASS_PATH"]?.split(":")[0] ?? "", "org/acme/shop");
  const older = join(folder, "org/acme/shop");
  mkdirSync(older, { recursive: true });
  for (const name of readdirSync(classes).filter((one) => !one.includes("Newer"))) {
    const text = readFileSync(join(classes, name), "latin1");
    writeFileSync(join(older, name), text.replaceAll("NEWER_STATE", "OLDER_STATE"), "latin1");
  }
  assert.ok((await run("jar", ["cf", "shop.jar", "org"], { cwd: folder })).ok);
  const node = ["--conditions=pipit-source", "--import", "tsx", join(root, "packages/cli/src/bin.ts")];
  const out = ["--out", join(import.meta.dirname, "shop.gen.ts"), ...(process.env["UPDATE"] ? [] : ["--check"])];
  const { ok, output } = await run("node", [
    ...node,
    "generate",
    join(folder, "shop.jar"),
    "org.acme.shop.Shop",
    "org.acme.shop.Shop.NoCreditException",
    ...out,
  ]);
  assert.ok(ok, output);
  const unreadable = Array.from(output.matchAll(/^ {2}org\.acme\.shop\.Shop\$(.*)$/gm), ([, field]) => field);
  const names = ["created", "sum", "steps", "sorted", "filled", "chosen", "switched"];
  assert.deepEqual(
    unreadable,
    names.map((name) => `Computed.${name}`),
  );
});
