import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { withoutLayout } from "../../tooling/tutorial.ts";

/**
 * Returns the source of a file in `programs/`, of which the manual prints an excerpt.
 *
 * @throws AssertionError unless the program contains the excerpt
 */
export function wholeProgram(file: string, excerpt: string): string {
  const program = readFileSync(new URL(`programs/${file}`, import.meta.url), "utf8");
  assert.ok(withoutLayout(program).includes(withoutLayout(excerpt)), `programs/${file} differs from the manual`);
  return program;
}
