import { copyFileSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, extname, join, posix } from "node:path";
import { root } from "../tooling/repository.ts";

const unsearched = "---\nsearch: false\n---\n";

/** Paths that the site leaves out: hidden files, dependencies and build output. */
const omitted = /(?:^|\/)(?:\.[^/]+|node_modules|dist|coverage|__pycache__)$|^(?:site\/content|bench\/results)$/;

/** The path of a repository file's page. A README is the index of its folder, and other files get a page that shows them. */
export function pageOf(file: string): string {
  return file.endsWith(".md") ? file.replace(/(^|\/)README\.md$/, "$1index.md") : `${file.replaceAll(".", "-")}.md`;
}

/** Copies the repository's Markdown files to `folder`, with every file that they link to. Throws on a dead link. */
export function copyPages(folder: string): void {
  const write = (path: string, text: string): void => writeFileSync(withFolder(join(folder, path)), text);
  const documents = filesIn(".").filter((path) => path.endsWith(".md"));

  const linkTo = (target: string, from: string): string => {
    const file = posix.join(posix.dirname(from), target);
    if (statSync(join(root, file)).isDirectory()) {
      const readme = posix.join(file, "README.md");
      if (!documents.includes(readme)) {
        const items = filesIn(file).map((path) => `- [\`${path}\`](${linkTo(path, "")})`);
        write(pageOf(readme), [`# ${file}\n`, ...items].join("\n"));
      }
      return `/${pageOf(readme)}`;
    }
    if (/\.(?:png|svg|jpg|gif)$/.test(file)) {
      copyFileSync(join(root, file), withFolder(join(folder, "public", file)));
      return `/${file}`;
    }
    const text = readFileSync(join(root, file), "utf8");
    if (!file.endsWith(".md"))
      write(pageOf(file), `${unsearched}# ${file}\n\n~~~~${extname(file).slice(1)}\n${text}\n~~~~\n`);
    return `/${pageOf(file)}`;
  };

  // The first alternative skips code blocks and code spans.
  const links = /^```[^]*?^```$|`[^`\n]+`|(?<=\]\(| src="| srcset=")(?![a-z]+:)([^)"\s#]+)/gm;
  for (const file of documents) {
    const text = readFileSync(join(root, file), "utf8");
    const linked = text.replaceAll(links, (match, target?: string) =>
      target === undefined ? match : linkTo(target, file),
    );
    write(pageOf(file), withThemedImages(linked));
  }
}

/** A `<picture>` follows the system's color scheme, and ignores the site's switch. This replaces it by one image for each theme. */
function withThemedImages(page: string): string {
  return page.replaceAll(
    /<picture>\s*<source media="\(prefers-color-scheme: dark\)" srcset="(?<dark>[^"]+)">\s*<img alt="(?<alt>[^"]*)" src="(?<light>[^"]+)">\s*<\/picture>/g,
    '<p><img class="light-only" alt="$<alt>" src="$<light>"><img class="dark-only" alt="$<alt>" src="$<dark>"></p>',
  );
}

/** The source files below a folder of the repository. Does not ask git, because a downloaded archive has no `.git`. */
function filesIn(folder: string): string[] {
  const files = readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = posix.join(folder, entry.name);
    if (omitted.test(path)) return [];
    return entry.isDirectory() ? filesIn(path) : [path];
  });
  return files.sort();
}

function withFolder(path: string): string {
  mkdirSync(dirname(path), { recursive: true });
  return path;
}
