import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { test } from "node:test";
import type { packPackages } from "../../scripts/support/packing.ts";
import { pickPackages } from "../../scripts/support/pick-packages.ts";

/** Writes an empty tarball for each package, without a build. */
const packEmpty: typeof packPackages = async (folder, packages) =>
  packages.map(({ name }) => {
    const path = join(folder, `${basename(name)}.tgz`);
    writeFileSync(path, "");
    return path;
  });

test("a later pick keeps the tarballs of earlier picks, and lists only its own", async (t) => {
  const parent = mkdtempSync(join(tmpdir(), "pipit-pick-"));
  t.after(() => rmSync(parent, { recursive: true }));
  const folder = join(parent, "tarballs");
  const pick = async (name: string, pack = packEmpty): Promise<string[]> =>
    Array.from((await pickPackages([name], folder, pack)).matchAll(/"(.+?)"/g), ([, path = ""]) => path);

  const first = await pick("client");
  assert.ok(first.includes(join(folder, "client.tgz")));
  assert.deepEqual(await pick("codec"), [join(folder, "codec.tgz")]);
  await assert.rejects(
    pick("grpc", () => Promise.reject(new Error("The build failed"))),
    /The build failed/,
  );
  assert.deepEqual(first.filter(existsSync), first);
});
