import { readFileSync, writeFileSync } from "node:fs";

const page = new URL("../../docs/bundles.md", import.meta.url);

/**
 * Writes each text into docs/bundles.md, between `<!-- NAME -->` and `<!-- end of NAME -->`.
 *
 * @throws Error if the page lacks a marker. The page is then unchanged
 */
export function saveSections(sections: Readonly<Record<string, string>>): void {
  let markdown = readFileSync(page, "utf8");
  for (const [name, text] of Object.entries(sections)) {
    const section = new RegExp(`(?<=<!-- ${name} -->)[^]*(?=<!-- end of ${name} -->)`);
    if (!section.test(markdown)) throw new Error(`docs/bundles.md has no markers for "${name}"`);
    markdown = markdown.replace(section, () => `\n\n${text}\n\n`);
  }
  writeFileSync(page, markdown);
}
