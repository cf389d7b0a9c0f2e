import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";

/** The relative links and images of Markdown files whose file or heading is missing. Paths are relative to `folder`. */
export function deadLinks(folder: string, documents: readonly string[]): string[] {
  return documents.flatMap((document) => {
    const path = join(folder, document);
    const prose = readFileSync(path, "utf8").replaceAll(/^```[^]*?^```$/gm, "");
    const targets = prose.match(/(?<=\]\(| src="| srcset=")(?!https?:)[^)"\s]+/g) ?? [];
    return targets.filter((target) => !exists(path, target)).map((target) => `${document}: ${target}`);
  });
}

/** The pages and headings of the manual that files name in any form, such as `docs/cli.md#registries`, but that are missing. */
export function deadMentions(folder: string, files: readonly string[]): string[] {
  const mention = /\bdocs(?<!https?:\S*)\/[\w/-]+\.md(?:#[\w-]+)?/g;
  const from = join(folder, "README.md");
  return files.flatMap((file) => {
    const targets = readFileSync(join(folder, file), "utf8").match(mention) ?? [];
    return targets.filter((target) => !exists(from, target)).map((target) => `${file}: ${target}`);
  });
}

function exists(from: string, target: string): boolean {
  const [file = "", anchor] = target.split("#");
  const path = file === "" ? from : join(dirname(from), file);
  return existsSync(path) && (anchor === undefined || anchorsOf(readFileSync(path, "utf8")).has(anchor));
}

/** The anchors that GitHub gives a document's headings. */
function anchorsOf(text: string): Set<string> {
  const headings = [...text.matchAll(/^#{1,6} (.+)$/gm)].map(([, heading = ""]) => heading);
  return new Set(headings.map(anchorOf));
}

/** The anchor that GitHub gives a heading. */
export function anchorOf(heading: string): string {
  return heading
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
    .replaceAll(" ", "-");
}
