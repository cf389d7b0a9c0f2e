// `npm run test:examples -- [NAME…] [--tarball FILE]` copies each project of examples/ to an empty folder, installs the
// packed tarball there, and runs the commands of the project's README.
import assert from "node:assert/strict";
import { cpSync, readFileSync } from "node:fs";
import { basename, join, resolve } from "node:path";
import { test } from "node:test";
import { parseArgs } from "node:util";
import { Shell } from "./support/shell.ts";
import { temporaryFolder } from "./support/consumer.ts";
import { packPipit } from "./support/packing.ts";
import { projectsUnder, root } from "./support/repository.ts";
import { installedPython } from "./support/tools.ts";

/** The check of each project, by its folder name. It gets the installed copy. */
const checks: Readonly<Record<string, (shell: Shell, project: string) => Promise<void>>> = {
  async "hello-world"(shell, project) {
    await shell.run("npm run types", project);
    const port = await listening(shell, "PORT=0 npm run server", project);
    assert.equal(await shell.run(`PORT=${port} npm run --silent client -- Ada`, project), "Hello, Ada!\n");
  },

  async nestjs(shell, project) {
    assert.match(await shell.run("npm test", project), /Tests: +(\d+) passed, \1 total/);
    await shell.run("npm run build", project);
    const inventory = await listening(shell, "INVENTORY_PORT=0 npm run start:inventory", project);
    const shop = await listening(shell, `INVENTORY_PORT=${inventory} PORT=0 npm run start:shop`, project);
    const response = await fetch(`http://127.0.0.1:${shop}/products/tea`);
    assert.deepEqual(await response.json(), { sku: "tea", available: 3 });
  },

  async "python-grpc"(shell, project) {
    const textOf = (file: string): string => readFileSync(join(project, file), "utf8");
    const python = await installedPython("example", textOf("requirements.txt").trim().split("\n"));
    const expected = /```text\n([^]*?)```/.exec(textOf("README.md"))?.[1];
    await shell.run("npm run types", project);
    for (const [server, client] of [
      ["npm run server", `"${python}" client.py`],
      [`"${python}" server.py`, "npm run --silent client"],
    ]) {
      const port = await listening(shell, `PORT=0 ${server}`, project);
      assert.equal(await shell.run(`PORT=${port} ${client} 2>stderr.log || cat stderr.log`, project), expected);
    }
  },

  async "esbuild-bundle"(shell, project) {
    await shell.run("npm run types && npm run build && rm -r node_modules greeter.proto", project);
    const port = await listening(shell, "PORT=0 node dist/greeter.mjs", project);
    assert.equal(await shell.run(`PORT=${port} node dist/greeter.mjs Ada`, project), "Hello, Ada!\n");
  },
};

const { values, positionals } = parseArgs({ allowPositionals: true, options: { tarball: { type: "string" } } });
const folder = temporaryFolder();
const tarball = resolve(values.tarball ?? (await packPipit(folder)));

for (const name of positionals.length > 0 ? positionals : projectsUnder("examples").map((path) => basename(path))) {
  test(`examples/${name} works with the tarball`, async (t) => {
    const check = checks[name];
    assert.ok(check !== undefined, `scripts/examples.ts has no check for ${name}`);
    const [shell, project] = [new Shell(t), join(folder, name)];
    const filter = (path: string): boolean => !["node_modules", "dist", ".venv"].includes(basename(path));
    cpSync(join(root, "examples", name), project, { recursive: true, filter });
    await shell.run(`npm install --prefer-offline --no-audit --no-fund "${tarball}"`, project);
    await check(shell, project);
  });
}

/** Starts a server, and returns the port that it prints. */
async function listening(shell: Shell, line: string, project: string): Promise<string> {
  const server = shell.start(line, project);
  const printed = /Listening on port (\d+)\n/;
  await server.prints(printed);
  return printed.exec(server.output())?.[1] ?? "";
}
