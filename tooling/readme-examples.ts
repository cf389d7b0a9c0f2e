import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, posix } from "node:path";
import { filesUnder, workspaces, root } from "./repository.ts";
import { shopPages } from "./shop-pages.ts";

/**
 * A program in a document.
 *
 * A ```` ```ts ```` block with an import is a program, which must end by itself. Blocks whose first line names a file (`// server.ts: …`)
 * are the files of one program: they are imported in order, and then the process ends. A repeated name begins the next program. Blocks with
 * neither an import nor a name are fragments and are not run, nor are blocks below `<!-- not run: reason -->`.
 */
export interface Example {
  /** `README.md:12`. */
  readonly title: string;
  /** The source of each file, by its name. */
  readonly files: ReadonlyMap<string, string>;
  /** The file that is run. */
  readonly entry: string;
}

/** Left out here, because their files and commands belong together: `test/e2e/shop` and `follow-web-tutorial.ts` run them. */
const tutorials = new Set([...shopPages, "docs/web-tutorial.md"]);

/** Matches the number in `listen({ port: 8080`. */
const listensOn8080 = /(?<=\.listen\(\{\s+port: )8080\b/;

/** The documents whose examples are run. */
export function documentsWithExamples(): string[] {
  const folders = ["", ...workspaces()];
  const readmes = folders
    .map((folder) => posix.join(folder, "README.md"))
    .filter((path) => existsSync(join(root, path)));
  return [
    ...readmes,
    ...filesUnder("docs").filter((path) => /^docs\/(?:spec\/)?[^/]+\.md$/.test(path) && !tutorials.has(path)),
  ];
}

/** The examples of one document, relative to the root. */
export function examplesIn(document: string): Example[] {
  return examplesOf(document, readFileSync(join(root, document), "utf8"));
}

/** The examples in a text. `document` is used for their titles. */
export function examplesOf(document: string, text: string): Example[] {
  const examples: Example[] = [];
  let parts = new Map<string, string>();
  let partsTitle = "";
  const endParts = (): void => {
    if (parts.size > 0) examples.push({ title: partsTitle, files: withRunner(parts), entry: "run-parts.ts" });
    parts = new Map();
  };
  for (const { code, line, skipped } of blocksOf(text)) {
    if (skipped) continue;
    const title = `${document}:${line}`;
    const name = /^\/\/ ([\w-]+\.ts)\b/.exec(code)?.[1];
    if (name !== undefined) {
      if (parts.has(name)) endParts();
      if (parts.size === 0) partsTitle = title;
      parts.set(name, code);
    } else if (/^import\b/m.test(code)) {
      // It may import the named files above it.
      examples.push({ title, files: new Map([...parts, ["example.ts", code]]), entry: "example.ts" });
    }
  }
  endParts();
  return examples;
}

/**
 * Writes an example's files into a folder of its own below `folder`; returns the path of the file to run. A server that
 * listens on port 8080, which is often in use, gets a free port instead.
 */
export function writeExample(folder: string, example: Example): string {
  const own = join(folder, example.title.replaceAll(/[^\w.]+/g, "-"));
  mkdirSync(own, { recursive: true });
  for (const [name, code] of example.files) writeFileSync(join(own, name), code.replace(listensOn8080, "0"));
  return join(own, example.entry);
}

function withRunner(parts: ReadonlyMap<string, string>): Map<string, string> {
  const imports = [...parts.keys()].map((name) => `await import("./${name}");`);
  return new Map([...parts, ["run-parts.ts", `${imports.join("\n")}\nprocess.exit();\nexport {};\n`]]);
}

function* blocksOf(text: string): Generator<{ code: string; line: number; skipped: boolean }> {
  const fence = /^(?<note><!-- not run: .+ -->\n\s*)?```ts\n(?<code>[\s\S]*?)^```$/gm;
  for (const match of text.matchAll(fence)) {
    const { note, code = "" } = match.groups ?? {};
    const line = text.slice(0, match.index + (note?.length ?? 0)).split("\n").length;
    yield { code, line, skipped: note !== undefined };
  }
}
