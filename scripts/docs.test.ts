import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { test } from "node:test";
import { Code } from "@pipit/protocol";
import { filesUnder, workspaces, root } from "./support/repository.ts";

const documents = [
  "README.md",
  "CONTRIBUTING.md",
  ...workspaces().map((folder) => `${folder}/README.md`),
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

test("the example of docs/wires.md is the protocol that the tests run, and has at most 120 lines", () => {
  const shown = /```ts\n(\/\/ text-protocol[^]*?)```/.exec(textOf("docs/wires.md"))?.[1];
  assert.equal(shown, textOf("packages/conformance/test/protocols/text-protocol.ts"));
  assert.ok((shown ?? "").trimEnd().split("\n").length <= 120);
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

test("the source files that the documents name exist", () => {
  const named = documents.flatMap((path) => textOf(path).match(/(?<=`)packages\/[\w/.-]+\.ts(?=`)/g) ?? []);
  assert.ok(named.length > 0);
  assert.deepEqual(
    named.filter((path) => !existsSync(join(root, path))),
    [],
  );
});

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
