/*
 * The changes of a `.proto` or `.thrift` file that its owners have accepted. As in a snapshot, `--accept` raises a count,
 * which excuses findings only against revisions with a lower count. Each count is a comment in the file.
 *
 * A count belongs to the name with which a finding starts, and not to a method. So accepting a false alarm about one field
 * does not hide that a merge has renumbered another.
 */
import { decodeText } from "@pipit/idl/internal";
import { UsageError } from "../support/usage-error.ts";
import { normalizeLineEnds } from "../text/text-edits.ts";

/** Such as `// Pipit: accepted shop.Order.price (2)`. A reason may follow on the same line. */
const commentPattern = /\/\/ Pipit: accepted (\S+) \((\d+)\)/g;

/** Returns the name with which a finding starts: `shop.Order.price` for `shop.Order.price = 1: was string, now bool`. */
export function subjectOf(finding: string): string {
  return /^[\w./]*/.exec(finding)?.[0] ?? "";
}

/**
 * Returns a function that tells whether the file `now` accepts a finding against its version `old`.
 *
 * @param permanent the findings of `now` against itself. No revision ends them, so any count accepts them
 */
export function acceptance(
  old: Uint8Array,
  now: Uint8Array,
  permanent: readonly string[],
): (finding: string) => boolean {
  const [oldCounts, counts] = [countsIn(decodeText(old)), countsIn(decodeText(now))];
  return (finding) => {
    const name = subjectOf(finding);
    const oldCount = permanent.includes(finding) ? 0 : (oldCounts.get(name) ?? 0);
    return (counts.get(name) ?? 0) > oldCount;
  };
}

/**
 * Raises the count of each name in a file's text. The file need not declare a name, which may be imported or removed.
 *
 * @throws UsageError for a name that no finding can have
 */
export function withAccepted(file: string, names: readonly string[]): string {
  const invalid = names.find((name) => name === "" || subjectOf(name) !== name);
  if (invalid !== undefined) {
    throw new UsageError(`--accept takes the name that starts a finding, such as shop.Order.price, got "${invalid}"`);
  }
  const counts = countsIn(file);
  const commentOf = (name: string): string => `// Pipit: accepted ${name} (${(counts.get(name) ?? 0) + 1})`;
  const raised = file.replace(commentPattern, (old, name: string) => (names.includes(name) ? commentOf(name) : old));
  const added = [...new Set(names)].filter((name) => !counts.has(name)).map(commentOf);
  // The blank line keeps the comments out of a declaration's documentation.
  return added.length === 0 ? raised : [raised.trimEnd(), "", ...added, ""].join(normalizeLineEnds(file).lineEnd);
}

function countsIn(file: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [, name = "", count] of file.matchAll(commentPattern)) {
    // A merge may keep the comments of both sides.
    counts.set(name, Math.max(Number(count), counts.get(name) ?? 0));
  }
  return counts;
}
