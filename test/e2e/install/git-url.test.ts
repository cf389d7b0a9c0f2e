// Follows the README and the tutorial with Pipit from a git URL, which npm builds. It installs the last commit, not the
// working tree.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { root } from "../../../tooling/repository.ts";
import { Shell } from "../../../tooling/shell.ts";
import { shopSteps } from "../../../tooling/shop-pages.ts";
import { Terminal } from "../shop/terminal.ts";
import { scriptOf, temporaryFolder } from "../support/consumer.ts";

const pages = new Set(["docs/setup.md", "docs/tutorial.md"]);

test("the README's program and the tutorial run with Pipit from a git URL", async (t) => {
  const [parent, shell] = [temporaryFolder(), new Shell(t)];
  const folder = join(parent, "shop");
  const installation = codeBlock("README.md", "npm pack");
  const fromTarball = replaced(installation, /^[^]*cd \.\.\/shop/, "mkdir shop && cd shop");
  await shell.run(scriptOf(replaced(fromTarball, "./pipit-*.tgz", `"git+${pathToFileURL(root).href}"`)), parent);

  writeFileSync(join(folder, "shop.mts"), codeBlock("README.md", "createServer("));
  assert.equal(await shell.run("node shop.mts", folder), "{ cents: 450 }\n");

  const terminal = new Terminal(t, folder, parent);
  const port = String(await freePort());
  const localized = (text: string): string => text.replaceAll("50051", port);
  for (const step of shopSteps().filter(({ page, text }) => pages.has(page) && text !== installation)) {
    if (step.kind === "file") writeFileSync(join(folder, step.name), localized(step.text));
    else {
      const output = await terminal.type(localized(step.text));
      if (step.output !== undefined) assert.equal(output.trim(), localized(step.output).trim());
    }
  }
  await terminal.type("npx tsc");
});
