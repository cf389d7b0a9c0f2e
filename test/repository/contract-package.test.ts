// Installs the package of docs/changing-contracts.md with the real npm. Its only registry is a mock, in which a stranger owns `pipit`.
import assert from "node:assert/strict";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, join } from "node:path";
import { test, type TestContext } from "node:test";
import { codeBlock } from "../../tooling/manual.ts";
import { run } from "../../tooling/run.ts";
import { emptyProject, temporaryFolder, writeFiles } from "../e2e/support/consumer.ts";

const printed = codeBlock("docs/changing-contracts.md", "@acme/quotes-contract");
const contractTarball = "../acme-quotes-contract-1.0.0.tgz";
/** The registry's packages, with their only versions. */
const published: Readonly<Record<string, string>> = { pipit: "9.0.0", zod: "4.6.7" };

test("the manual's contract package", async (t) => {
  const folder = temporaryFolder();
  const { url, requests } = await startRegistry(t, folder);
  async function npm(cwd: string, ...args: string[]): Promise<void> {
    const isolated = [`--registry=${url}`, "--noproxy=127.0.0.1", `--cache=${join(cwd, "cache")}`];
    const quiet = ["--ignore-scripts", "--no-audit", "--no-update-notifier"];
    const { ok, output } = await run("npm", [...args, ...isolated, ...quiet], { cwd, timeoutMs: 120_000 });
    assert.ok(ok, output);
  }
  writeFiles(folder, {
    "contract/package.json": printed,
    "stranger/package.json": { name: "pipit", version: published["pipit"] },
    "pipit/package.json": { name: "pipit", version: "1.0.0" },
    "zod-4/package.json": { name: "zod", version: published["zod"] },
    "zod-3/package.json": { name: "zod", version: "3.0.0" },
  });
  await npm(folder, "pack", "./contract", "./stranger", "./pipit", "./zod-4", "./zod-3");

  await t.test("does not download the registry's pipit", async () => {
    const project = emptyProject(join(folder, "without-pipit"));
    await npm(project, "install", contractTarball);
    // npm still reads the metadata of an absent optional peer, to look for conflicts.
    assert.deepEqual(
      requests.filter((name) => name.endsWith(".tgz")),
      ["zod-4.6.7.tgz"],
    );
    assert.equal(versionIn(project, "pipit"), undefined);
  });

  await t.test("uses the customer's Pipit, and its own Zod", async () => {
    const project = emptyProject(join(folder, "with-pipit"));
    requests.length = 0;
    await npm(project, "install", contractTarball, "../pipit-1.0.0.tgz", "../zod-3.0.0.tgz");
    const contract = join(project, "node_modules/@acme/quotes-contract");
    assert.deepEqual([versionIn(project, "pipit"), versionIn(contract, "pipit")], ["1.0.0", undefined]);
    assert.deepEqual([versionIn(project, "zod"), versionIn(contract, "zod")], ["3.0.0", "4.6.7"]);
    assert.deepEqual(new Set(requests), new Set(["zod", "zod-4.6.7.tgz"]));
  });
});

/** Serves {@link published} from the tarballs in `folder`. `requests` lists the names and tarballs that npm has asked for. */
async function startRegistry(t: TestContext, folder: string): Promise<{ url: string; requests: string[] }> {
  const requests: string[] = [];
  const server = createServer((request, response) => {
    const name = basename(request.url ?? "");
    const version = published[name];
    requests.push(name);
    if (name.endsWith(".tgz")) response.end(readFileSync(join(folder, name)));
    else if (version === undefined) response.writeHead(404).end();
    else {
      const versions = { [version]: { name, version, dist: { tarball: `${url}/${name}-${version}.tgz` } } };
      response.end(JSON.stringify({ name, "dist-tags": { latest: version }, versions }));
    }
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  t.after(() => void server.close());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return { url, requests };
}

/** The version of a package in a folder's own `node_modules`. */
function versionIn(folder: string, name: string): string | undefined {
  const manifest = join(folder, "node_modules", name, "package.json");
  return existsSync(manifest) ? (JSON.parse(readFileSync(manifest, "utf8")) as { version: string }).version : undefined;
}
