import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./repository.ts";

/**
 * Returns a code block as the manual prints it, for a test to run.
 *
 * @param page relative to the repository's root, such as `docs/reply-stores.md`
 * @param text a part of the block, such as the comment with its file name
 * @throws AssertionError unless exactly one block of the page contains `text`
 */
export function codeBlock(page: string, text: string): string {
  const blocks = readFileSync(join(root, page), "utf8").matchAll(/^```\w+\n([^]*?)^```$/gm);
  const found = Array.from(blocks, ([, code = ""]) => code).filter((code) => code.includes(text));
  assert.equal(found.length, 1, `${page} must have one code block that contains ${text}`);
  return found[0] as string;
}

/** Returns a file of `examples/reply-stores`, which users copy as they copy a code block. */
export function exampleStore(name: string): string {
  return readFileSync(join(root, "examples/reply-stores", name), "utf8");
}

/** Replaces a part of the manual's code, such as a port, and fails if the code no longer has it. */
export function replaced(code: string, part: string | RegExp, replacement: string): string {
  const changed = code.replace(part, replacement);
  assert.notEqual(changed, code, `The manual's code no longer has ${part}`);
  return changed;
}
