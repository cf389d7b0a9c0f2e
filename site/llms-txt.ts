// Generates `llms.txt`, the manual's index for coding assistants (https://llmstxt.org).
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../tooling/repository.ts";
import { type Section, referencePage, sidebar } from "./sidebar.ts";

const introduction = [
  "Each link leads to a Markdown page, and is followed by the page's headings.",
  "Import from `pipit` and its subpaths, such as `pipit/grpc`.",
  "The limits and rules of a single function or option are in its doc comment. Search the `.d.ts` files below",
  "`node_modules/pipit`, including its own `node_modules`. On the site, read `reference-details.md`.",
].join("\n");

/** The index of the package. Its links are relative to the package's root. Only the site has the API reference. */
export function packageIndex(): string {
  const sections = sidebar.map((section) => ({
    ...section,
    pages: section.pages.filter(([, file]) => file !== referencePage),
  }));
  return indexOf(sections, root, (file) => file);
}

/**
 * The index of the site. Its links are relative to the site's root.
 *
 * @param folder has the site's Markdown pages
 * @param pathOf gives the path in `folder` for a file of the sidebar
 */
export function siteIndex(folder: string, pathOf: (file: string) => string): string {
  return indexOf(sidebar, folder, pathOf);
}

function indexOf(sections: readonly Section[], folder: string, pathOf: (file: string) => string): string {
  const textOf = (file: string): string => readFileSync(join(folder, pathOf(file)), "utf8");
  const optional = sections.filter((section) => section.optional === true).flatMap(({ pages }) => pages);
  const ordered = [...sections.filter((section) => section.optional !== true), { title: "Optional", pages: optional }];
  const lists = ordered.map(({ title, pages }) => {
    const items = pages.map(([label, file]) => `- [${label}](${pathOf(file)}): ${descriptionOf(textOf(file))}`);
    return `## ${title}\n\n${items.join("\n")}`;
  });
  return `${["# Pipit", `> ${summaryOf(textOf("README.md"))}`, introduction, ...lists].join("\n\n")}\n`;
}

/** The first paragraph below a page's title, on one line. */
function summaryOf(page: string): string {
  const [, paragraph = ""] = page.split(/(?:\r?\n){2,}/);
  return paragraph.replaceAll(/\r?\n/g, " ");
}

/** A page's title and its headings of the next two levels, without step numbers and link targets. */
export function descriptionOf(page: string): string {
  const prose = page.replaceAll(/^```[^]*?^```$/gm, "");
  const headings = Array.from(prose.matchAll(/^#{1,3} (?:\d+\. )?(.+)$/gm), ([, heading = ""]) =>
    heading.replaceAll(/\[([^\]]+)\]\([^)]+\)/g, "$1"),
  );
  return [...new Set(headings)].join("; ");
}
