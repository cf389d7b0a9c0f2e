// The second half of `npm run format`, after Biome: writes the generated files, and formats the manual's code blocks.
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { contents, contentsPage } from "../site/contents.ts";
import { root } from "../tooling/repository.ts";
import { shopExample } from "../tooling/shop-pages.ts";
import { formatCodeBlocks, manualPages, maxColumns, wideLines } from "./support/code-blocks.ts";
import { derivedFiles } from "./support/entry-points.ts";
import { optionsPage } from "./support/option-tables.ts";

for (const [path, text] of derivedFiles()) update(path, text);
update("docs/options.md", optionsPage());
update(contentsPage, contents());

const paths = manualPages();
const pages = await formatCodeBlocks(paths.map((path) => readFileSync(join(root, path), "utf8")));
for (const [index, path] of paths.entries()) {
  const page = pages[index] as string;
  update(path, page);
  for (const line of wideLines(page)) {
    console.error(`${path}: wrap to ${maxColumns} columns: ${line}`);
    process.exitCode = 1;
  }
}
for (const [name, text] of shopExample()) update(`examples/shop/${name}`, text);

function update(path: string, text: string): void {
  const file = join(root, path);
  if (existsSync(file) && readFileSync(file, "utf8") === text) return;
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
  console.log(`Updated ${path}`);
}
