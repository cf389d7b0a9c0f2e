import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../tooling/repository.ts";

/**
 * Returns a page of the manual with each text between `<!-- NAME -->` and `<!-- end of NAME -->`.
 *
 * @param path the page's path from the root
 * @throws Error if the page lacks a marker
 */
export function withSections(path: string, sections: Readonly<Record<string, string>>): string {
  let markdown = readFileSync(join(root, path), "utf8");
  for (const [name, text] of Object.entries(sections)) {
    const section = new RegExp(`(?<=<!-- ${name} -->)[^]*(?=<!-- end of ${name} -->)`);
    if (!section.test(markdown)) throw new Error(`${path} has no markers for "${name}"`);
    markdown = markdown.replace(section, () => `\n\n${text}\n\n`);
  }
  return markdown;
}

/** Writes the result of {@link withSections} into the page. */
export function saveSections(path: string, sections: Readonly<Record<string, string>>): void {
  writeFileSync(join(root, path), withSections(path, sections));
}
