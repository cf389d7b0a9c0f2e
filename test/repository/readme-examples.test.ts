import assert from "node:assert/strict";
import { test } from "node:test";
import { examplesOf } from "../../tooling/readme-examples.ts";

const fence = "```";

test("a block with an import is a program", () => {
  const text = `# Title\n\n${fence}ts\nimport "a";\n${fence}\n`;
  assert.deepEqual(programsOf(text), [{ title: "x.md:3", entry: "example.ts", files: ["example.ts"] }]);
});

test("a block without an import or in another language is a fragment", () => {
  const text = `${fence}ts\nconst a = 1;\n${fence}\n\n${fence}sh\nimport a\n${fence}\n`;
  assert.deepEqual(programsOf(text), []);
});

test("a block under `not run` is left out", () => {
  const text = `<!-- not run: needs a network -->\n${fence}ts\nimport "a";\n${fence}\n`;
  assert.deepEqual(programsOf(text), []);
});

test("named blocks are one program, until a name is repeated", () => {
  const block = (name: string): string => `${fence}ts\n// ${name}: what it is\nexport {};\n${fence}\n`;
  const text = ["contract.ts", "server.ts", "server.ts"].map(block).join("\n");
  assert.deepEqual(programsOf(text), [
    { title: "x.md:1", entry: "run-parts.ts", files: ["contract.ts", "server.ts", "run-parts.ts"] },
    { title: "x.md:11", entry: "run-parts.ts", files: ["server.ts", "run-parts.ts"] },
  ]);
});

function programsOf(text: string): { title: string; entry: string; files: string[] }[] {
  return examplesOf("x.md", text).map(({ title, entry, files }) => ({ title, entry, files: [...files.keys()] }));
}
