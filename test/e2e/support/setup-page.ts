import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../../tooling/repository.ts";

/**
 * The first code block in this language below a heading of a setup guide.
 *
 * @throws Error if there is none
 */
export function setupBlock(heading: string, language: string, document = "docs/setup.md"): string {
  const page = readFileSync(join(root, document), "utf8");
  const start = page.indexOf(`\n## ${heading}\n`);
  const section = start < 0 ? "" : page.slice(start + 1).split("\n## ", 1)[0];
  const code = new RegExp(`^\`\`\`${language}\\n([^]*?)^\`\`\`$`, "m").exec(section ?? "")?.[1];
  if (code === undefined) throw new Error(`${document} has no ${language} below "${heading}"`);
  return code;
}
