// `npm run format:docs` formats the manual's code blocks, and lists the lines that are still too wide for the site.
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tooling/repository.ts";
import { formatCodeBlocks, manualPages, maxColumns, wideLines } from "./support/code-blocks.ts";

const paths = manualPages();
const pages = await formatCodeBlocks(paths.map((path) => readFileSync(join(root, path), "utf8")));
for (const [index, path] of paths.entries()) {
  const page = pages[index] as string;
  writeFileSync(join(root, path), page);
  for (const line of wideLines(page)) {
    console.error(`${path}: wrap to ${maxColumns} columns: ${line}`);
    process.exitCode = 1;
  }
}
