import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { Code } from "@pipit/protocol";
import { examplesIn } from "./support/readme-examples.ts";
import { filesUnder, projectsUnder, root } from "./support/repository.ts";

const documents = [
  "README.md",
  "CONTRIBUTING.md",
  ...[...projectsUnder("packages"), ...projectsUnder("apps")].map((folder) => `${folder}/README.md`),
  ...filesUnder("docs"),
].filter((path) => path.endsWith(".md") && existsSync(join(root, path)));

test("every link between our documents leads to a file, and every anchor to a heading", () => {
  const broken: string[] = [];
  for (const path of documents) {
    for (const [, target = ""] of textOf(path).matchAll(/\]\((?!https?:)([^)\s]+)\)/g)) {
      const [file = "", anchor] = target.split("#");
      const found = join(root, dirname(path), file);
      const at = file === "" ? join(root, path) : found;
      if (!existsSync(at)) broken.push(`${path}: ${target}`);
      else if (anchor !== undefined && !anchorsOf(readFileSync(at, "utf8")).has(anchor))
        broken.push(`${path}: ${target}`);
    }
  }
  assert.deepEqual(broken, []);
});

test("links of documents that are installed lead to files that are installed with them", () => {
  const { files } = JSON.parse(textOf("package.json")) as { readonly files: readonly string[] };
  const pattern = ["README.md", ...files].join("|").replaceAll(".", "\\.").replaceAll("*", "[^/]*");
  const installed = new RegExp(`^(${pattern})(/|$)`);
  const broken: string[] = [];
  // Those of apps lead to their sources: apps run only in a clone.
  for (const path of documents.filter((each) => installed.test(each) && !each.startsWith("apps/"))) {
    for (const [, target = ""] of textOf(path).matchAll(/\]\((?!https?:)([^)#\s]+)[^)]*\)/g)) {
      const found = join(dirname(path), target);
      const isInstalled = installed.test(found) || installed.test(`${found}/README.md`);
      // A package can also be installed alone.
      if (!isInstalled || path.startsWith("packages/")) broken.push(`${path}: ${target}`);
    }
  }
  assert.deepEqual(broken, []);
});

test("a README whose example has a top-level await says that it needs an ES module", () => {
  const incomplete = documents
    .filter((path) => path === "README.md" || /^packages\/[^/]+\/README\.md$/.test(path))
    .filter((path) => examplesIn(path).some(({ files }) => [...files.values()].some(awaitsAtTop)))
    .filter((path) => !textOf(path).includes("npm pkg set type=module"));
  assert.deepEqual(incomplete, []);
});

test("the example of docs/wires.md is the wire that the laws are tried on", () => {
  const shown = /```ts\n(\/\/ line-wire[^]*?)```/.exec(textOf("docs/wires.md"))?.[1];
  assert.equal(shown, textOf("packages/pipit/test/wires/line-wire.ts"));
});

test("docs/errors.md has every code", () => {
  const page = textOf("docs/errors.md");
  const missing = Object.values(Code).filter((code) => !page.includes(`\`${code}\``));
  assert.deepEqual(missing, []);
});

test("every message that docs/errors.md quotes is in the sources", () => {
  const table = /## When it will not connect\n([\s\S]*?)\n## /.exec(textOf("docs/errors.md"))?.[1] ?? "";
  const quoted = [...table.matchAll(/^\| `([^`]+)`/gm)].flatMap(([, message = ""]) => message.split("…"));
  const sources = [
    "packages/core/src",
    "packages/connection/src",
    "packages/protocol/src",
    "packages/transport-tcp/src",
    "packages/client/src",
  ]
    .flatMap(filesUnder)
    .filter((path) => path.endsWith(".ts") && !path.endsWith(".test.ts"))
    .map(textOf)
    .join("\n");
  const invented = quoted.map((part) => part.trim()).filter((part) => !sources.includes(part));
  assert.deepEqual(invented, []);
});

test("the call that docs/architecture.md follows goes through files and functions that exist", () => {
  const story = /## One call, [^]*?\n(?=## )/.exec(textOf("docs/architecture.md"))?.[0] ?? "";
  const missing: string[] = [];
  let named = 0;
  let pendingNames: string[] = [];
  let file = "";
  const check = (names: readonly string[], path: string): void => {
    for (const name of names) {
      named++;
      if (!declares(textOf(path), name)) missing.push(`${name} in ${path}`);
    }
  };
  // In "`a` and `b` in `file`, which does `c`", `b` belongs to the file that follows "in"; all other names belong to the file before them.
  for (const [, lead = "", quoted = ""] of story.matchAll(/([^`]*)`([^`]+)`/g)) {
    if (quoted.includes("/src/")) {
      if (!existsSync(join(root, quoted))) missing.push(quoted);
      const isNext = /\bin\s*$/.test(lead);
      check(pendingNames.slice(0, isNext ? -1 : undefined), file);
      if (isNext) check(pendingNames.slice(-1), quoted);
      pendingNames = [];
      file = quoted;
    } else if (/^#?[a-zA-Z]+$/.test(quoted)) pendingNames.push(quoted);
  }
  check(pendingNames, file);
  assert.deepEqual(missing, []);
  assert.ok(named > 15, `${named} names`);
});

/** Whether the source has a top-level `await`. Indented ones may be inside a function. */
function awaitsAtTop(source: string): boolean {
  return /^(?!.*\basync\b)(?:\w.*\W)?await /m.test(source);
}

/** Whether the source has a function, method or class of this name. */
function declares(source: string, name: string): boolean {
  return new RegExp(
    `^\\s*(?:(?:export|protected|override|static|async|abstract|get) )*(?:function |class )?${name}[(<{ ]`,
    "m",
  ).test(source);
}

function textOf(path: string): string {
  return readFileSync(join(root, path), "utf8");
}

/** The anchors that GitHub gives a document's headings. */
function anchorsOf(text: string): Set<string> {
  const headings = [...text.matchAll(/^#{1,6} (.+)$/gm)].map(([, heading = ""]) => heading);
  return new Set(
    headings.map((heading) =>
      heading
        .toLowerCase()
        .replaceAll(/[^\p{L}\p{N}\s_-]/gu, "")
        .replaceAll(" ", "-"),
    ),
  );
}
