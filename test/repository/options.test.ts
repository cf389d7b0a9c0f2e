import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { optionSources, typesWithoutTable } from "../../scripts/support/option-sources.ts";
import { optionsPage, readOptions } from "../../scripts/support/option-tables.ts";
import { publicPackages, root } from "../../tooling/repository.ts";

test("docs/options.md agrees with the sources", () => {
  assert.equal(readFileSync(join(root, "docs/options.md"), "utf8"), optionsPage(), "Run: npm run format");
});

/** The types that public entry points export, and whose names say that they hold options. */
function exportedOptionTypes(): Set<string> {
  const entries = publicPackages().flatMap(({ entries }) => entries);
  const code = entries
    .filter((entry) => !entry.endsWith("/internal"))
    .map((entry) => readFileSync(new URL(import.meta.resolve(entry)), "utf8"))
    .join("\n");
  const exports = code.match(/^export (?:(?:type )?\{[^}]*\}|(?:interface|type) \w+)/gm) ?? [];
  return new Set(exports.join().match(/\b[A-Z]\w*(?:Options|Limits|Timing|Config|Settings)\b/g));
}

test("every exported type of options has a table, or a reason to have none", () => {
  const tables = new Set(optionSources.flatMap(({ name, base }) => [name, base]));
  const others = [...exportedOptionTypes()].filter((name) => !tables.has(name));
  assert.deepEqual(others.sort(), Object.values(typesWithoutTable).flat().sort());
});

test("every option in the page says what it does", () => {
  const undocumented = optionsPage()
    .split("\n")
    .filter((line) => line.endsWith("|  |"));
  assert.deepEqual(undocumented, []);
});

test("the page has gossip's timing with its defaults, but no switch for experiments", () => {
  const page = optionsPage();
  assert.match(page, /^\| `frozenTimeoutMs` .* Default 10,000\. \|$/m);
  assert.doesNotMatch(page, /confirmBeforeKill/);
});

test("an option may span lines, hold a union, and link", () => {
  const source = `/** What {@link go} takes. */
export interface GoOptions<T> extends Base {
  /** How far, in metres.
   * Default 1. */
  readonly farMetres?:
    | number
    | undefined;
  /** Told when there. */
  readonly onEnd?: ((at: { x: number; y: number }) => void) | undefined;
}
`;
  assert.deepEqual(readOptions(source, "GoOptions"), {
    summary: "What `go` takes.",
    rows: [
      { name: "farMetres", type: "`number`", text: "How far, in metres. Default 1." },
      { name: "onEnd", type: "`(at: { x: number; y: number }) => void`", text: "Told when there." },
    ],
  });
});
