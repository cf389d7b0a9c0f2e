import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { after, test } from "node:test";
import { generateModule } from "../../src/commands/generate-command.ts";

const folder = mkdtempSync(join(tmpdir(), "pipit [inputs] "));
after(() => rmSync(folder, { recursive: true }));

const files = { A: "a", B: "b (1)", C: "v1/c", D: "v2/more/d", Hidden: "._a", Installed: "v1/node_modules/e" };
for (const [name, stem] of Object.entries(files)) {
  const path = join(folder, `${stem}.proto`);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, `syntax = "proto3"; message ${name} {}`);
}
mkdirSync(join(folder, "v2/docs"));
writeFileSync(join(folder, "v2/docs/README.md"), "# Orders");

function messagesOf(pattern: string): string {
  const text = generateModule([join(folder, pattern)], { optional: false, lossless: true });
  return Array.from(text.matchAll(/^export const ([A-Z]\w*)/gm), ([, name]) => name).join("");
}

test("generate expands the wildcards that no shell has expanded", () => {
  for (const [pattern, expected] of [
    ["*.proto", "AB"],
    ["?.proto", "A"],
    ["b (*).proto", "B"],
    ["*/c.proto", "C"],
    ["v*", "CD"],
    ["v2/*", "D"],
    ["v2/*/", "D"],
    ["v2/**", "D"],
    ["v2/**/*", "D"],
    ["**/*.proto", "ABCD"],
  ] as const) {
    assert.equal(messagesOf(pattern), expected, pattern);
  }
});

test("a pattern without a match is an error that names it", () => {
  assert.throws(() => messagesOf("*.thrift"), /no file that matches .+\*\.thrift$/);
  assert.throws(() => messagesOf("absent/*.proto"), /no file that matches .+absent/);
});
