// Runs the README's commands as a newcomer might: not as root, in a download without `.git`, below a folder
// with a space and an accent. `ONLY=PATH` selects the test files of the newcomer's `npm test`.
import assert from "node:assert/strict";
import { cpSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { test } from "node:test";
import { codeBlock } from "../../../tooling/manual.ts";
import { root } from "../../../tooling/repository.ts";
import { run } from "../../../tooling/run.ts";
import { Shell } from "../../../tooling/shell.ts";
import { temporaryFolder } from "../support/consumer.ts";

const nobody = 65_534;
const isRoot = process.getuid?.() === 0;
const home = temporaryFolder();
const project = join(home, "My Projects/Café/pipit");

const files = await outputOf("git", "ls-files", "-z", "--cached", "--others", "--exclude-standard");
for (const file of files.split("\0")) {
  if (file !== "" && existsSync(join(root, file))) cpSync(join(root, file), join(project, file));
}
if (isRoot) await outputOf("chown", "-R", `${nobody}:${nobody}`, home);

// Nothing else is inherited: `npm run` has set variables and PATH entries that lead back to this checkout.
const systemPath = (process.env["PATH"] ?? "").split(delimiter).filter((folder) => !folder.includes("node_modules"));
const environment = {
  ...Object.fromEntries(Object.entries(process.env).filter(([name]) => /_proxy$|^NODE_EXTRA_CA_CERTS$/i.test(name))),
  HOME: home,
  PATH: systemPath.join(delimiter),
  LANG: "C.UTF-8",
  TURBO_TELEMETRY_DISABLED: "1",
  npm_config_registry: (await outputOf("npm", "config", "get", "registry")).trim(),
};

test("the newcomer is not root", async (t) => {
  assert.match(await new Shell(t).run(asNewcomer("id -u"), project), /^[1-9]/);
});

test("the README's command starts the demo, which serves its page", async (t) => {
  const demo = new Shell(t).start(asNewcomer(readmeCommand("npm run demo")), project);
  const address = /(?<=Open )http\S+(?=\n)/;
  await demo.prints(address);
  const page = await fetch(address.exec(demo.output())?.[0] ?? "");
  assert.equal(page.status, 200);
  assert.match(await page.text(), /<title>/);
  await demo.kill();
});

test("the README's command passes the tests", async () => {
  const only = process.env["ONLY"];
  const line = readmeCommand("npm test") + (only === undefined ? "" : ` -- ${quote(only)}`);
  const { ok } = await run("sh", ["-c", asNewcomer(line)], { cwd: project, show: true });
  assert.ok(ok, `${line} failed`);
});

test("the README's installation makes a project that runs its first example", async (t) => {
  const shell = new Shell(t);
  await shell.run(asNewcomer(codeBlock("README.md", "npm pack").trim().replaceAll("\n", " && ")), project);
  const shop = join(project, "../shop");
  writeFileSync(join(shop, "shop.mts"), codeBlock("README.md", "createServer("));
  assert.match(await shell.run(asNewcomer("node shop.mts"), shop), /^\{ cents: 450 \}$/m);
});

function readmeCommand(ending: string): string {
  const [line] = new RegExp(`^npm .*${ending}`, "m").exec(readFileSync(join(root, "README.md"), "utf8")) ?? [];
  return line ?? assert.fail(`README.md has no command that ends with "${ending}"`);
}

/** Wraps a command line, so that it runs with the newcomer's user and environment. */
function asNewcomer(line: string): string {
  const user = isRoot ? ["setpriv", `--reuid=${nobody}`, `--regid=${nobody}`, "--clear-groups"] : [];
  const variables = Object.entries(environment).map(([name, value]) => `${name}=${value}`);
  return [...user, "env", "-i", ...variables, "sh", "-c", line].map(quote).join(" ");
}

function quote(word: string): string {
  return `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

async function outputOf(command: string, ...args: readonly string[]): Promise<string> {
  const { ok, output } = await run(command, args);
  assert.ok(ok, output);
  return output;
}
