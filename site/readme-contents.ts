// Generates the README's table of contents.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tooling/repository.ts";
import { referencePage, sidebar } from "./sidebar.ts";

const contents = /(?<=<!-- contents -->\n)[^]*(?=<!-- end of contents -->)/;

/** The README, with the sidebar's pages between its marks for the contents. */
export function readmeWithContents(): string {
  const readme = readFileSync(join(root, "README.md"), "utf8");
  if (!contents.test(readme)) throw new Error("README.md has no marks for its contents");
  const rows = sidebar.map(({ title, pages }) => {
    const linked = pages.filter(([, file]) => file !== "README.md" && file !== referencePage);
    return `| ${title} | ${linked.map(([label, file]) => `[${label}](${file})`).join(" · ")} |`;
  });
  return readme.replace(contents, () => `\n| part | pages |\n|---|---|\n${rows.join("\n")}\n\n`);
}
