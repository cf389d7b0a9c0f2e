// Builds the site into `site/dist`. `npm run docs` installs the tools and runs this.
import { cpSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build } from "vitepress";
import { siteIndex } from "./llms-txt.ts";
import { copyPages, pageOf } from "./pages.ts";
import { writeReference } from "./reference.ts";

const content = join(import.meta.dirname, "content");
rmSync(content, { recursive: true, force: true });
copyPages(content);
await writeReference(content);
await build(import.meta.dirname);

// Coding assistants read Markdown, so each page's source is published beside its HTML.
const output = join(import.meta.dirname, "dist");
cpSync(content, output, { recursive: true, filter: (path) => path.endsWith(".md") || statSync(path).isDirectory() });
writeFileSync(join(output, "llms.txt"), siteIndex(content, pageOf));
