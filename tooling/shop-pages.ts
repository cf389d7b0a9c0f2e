// Reads the pages of the manual that build examples/shop.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./repository.ts";

/** The pages, in the order in which a reader follows them. */
export const shopPages: readonly string[] = [
  "setup",
  "tutorial",
  "timeouts-and-retries",
  "authentication",
  "exactly-once",
  "discovery",
  "gateway",
  "testing",
  "deploying",
].map((name) => `docs/${name}.md`);

/** What a reader does with a code block: saves a file, or types commands. */
export type ShopStep =
  | { readonly kind: "file"; readonly page: string; readonly name: string; readonly text: string }
  | { readonly kind: "commands"; readonly page: string; readonly text: string; readonly output: string | undefined };

const block =
  /^(?<mark><!-- not run: .+ -->\n)?```(?<language>\w+)\n(?<code>[^]*?)^```\n(?:\n```text\n(?<output>[^]*?)^```$)?/gm;

/**
 * Returns the steps of all pages. A block whose first line is a comment with a file name replaces that file, or changes it if the
 * block is a `diff`. An `sh` block has commands, and a `text` block directly below it has their output.
 *
 * @throws AssertionError if a diff does not match exactly one place in its file
 */
export function shopSteps(): ShopStep[] {
  const files = new Map<string, string>();
  const steps: ShopStep[] = [];
  for (const page of shopPages) {
    for (const { groups = {} } of readFileSync(join(root, page), "utf8").matchAll(block)) {
      const { mark, language, code = "", output } = groups;
      const name = /^ ?(?:\/\/|#) ([\w.-]+)\n/.exec(code)?.[1];
      if (mark !== undefined) continue;
      if (language === "sh") steps.push({ kind: "commands", page, text: code, output });
      else if (name !== undefined) {
        const text = language === "diff" ? patched(files.get(name) ?? "", code) : code;
        files.set(name, text);
        steps.push({ kind: "file", page, name, text });
      }
    }
  }
  return steps;
}

/** The files of examples/shop, by name: those that a reader has saved after the last page, except the private `.env`. */
export function shopExample(): Map<string, string> {
  const saved = shopSteps().filter((step) => step.kind === "file");
  return new Map(saved.filter(({ name }) => name !== ".env").map(({ name, text }) => [name, text]));
}

/** Applies a `diff` block of the manual to a file. */
export function patched(file: string, diff: string): string {
  let text = file;
  for (const hunk of diff.slice(diff.indexOf("\n") + 1).split("@@\n")) {
    const without = (sign: string): string =>
      `\n${hunk.replaceAll(new RegExp(`^[${sign}].*\n`, "gm"), "").replaceAll(/^./gm, "")}`;
    const parts = text.split(without("+"));
    assert.equal(parts.length, 2, `This part of a diff must match one place:\n${hunk}\nThe file is:\n${text}`);
    text = parts.join(without("-"));
  }
  return text;
}
