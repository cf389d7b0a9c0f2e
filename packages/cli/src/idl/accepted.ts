/*
 * The changes of a `.proto` or `.thrift` file that its owners have accepted. As in a snapshot, `--accept` raises a count,
 * which excuses findings only against revisions with a lower count. Each count is a comment in the file.
 *
 * A count belongs to the name with which a finding starts, and not to a method. So accepting a false alarm about one field
 * does not hide that a merge has renumbered another. A finding that a value may be lost has a prefix before that name,
 * so that accepting it excuses no break of the same field.
 */
import { decodeText } from "@pipit/formats/internal";
import { UsageError } from "../support/usage-error.ts";
import { normalizeLineEnds } from "../text/text-edits.ts";

/** Such as `// Pipit: accepted shop.Order.price (2)`. A reason may follow on the same line. */
const commentPattern = /\/\/ Pipit: accepted (\S+) \((\d+)\)/g;

/** Returns the name with which a finding starts: `shop.Order.price` for `shop.Order.price = 1: was string, now bool`. */
function subjectOf(finding: string): string {
  return /^[\w./]*/.exec(finding)?.[0] ?? "";
}

/** A line of a check's output, and why it fails the check. */
export interface IdlFinding {
  readonly text: string;
  /**
   * A `break` makes calls fail. The others may lose a value, and `always` does so even between equal versions. They
   * are the prefixes of accepted names, which files store.
   */
  readonly kind: "break" | "strict" | "always";
}

/** Returns the narrowest name that accepts a finding, such as `strict:shop.Order.price`. */
export function nameOf({ text, kind }: IdlFinding): string {
  return kind === "break" ? subjectOf(text) : `${kind}:${subjectOf(text)}`;
}

/** Returns a function that tells whether the file `now` accepts a finding against its version `old`. */
export function acceptance(old: Uint8Array, now: Uint8Array): (finding: IdlFinding) => boolean {
  const oldCounts = countsIn(decodeText(old));
  const counts = countsIn(decodeText(now));
  const isRaised = (name: string): boolean => (counts.get(name) ?? 0) > (oldCounts.get(name) ?? 0);
  return (finding) => {
    // No revision ends such a finding, so any count accepts it.
    if (finding.kind === "always") return counts.has(nameOf(finding));
    return isRaised(nameOf(finding)) || isRaised(subjectOf(finding.text));
  };
}

/**
 * Raises the count of each name in a file's text. The file need not declare a name, which may be imported or removed.
 *
 * @throws UsageError for a name that no finding can have
 */
export function withAccepted(file: string, names: readonly string[]): string {
  const invalid = names.find((name) => !/^(?:strict:|always:)?[\w./]+$/.test(name));
  if (invalid !== undefined) {
    throw new UsageError(
      `--accept takes a name that a failed check prints, such as shop.Order.price, got "${invalid}"`,
    );
  }
  const counts = countsIn(file);
  const commentOf = (name: string): string => raisedComment(name, counts);
  const raised = file.replace(commentPattern, (old, name: string) => (names.includes(name) ? commentOf(name) : old));
  const added = [...new Set(names)].filter((name) => !counts.has(name)).map(commentOf);
  // The blank line keeps the comments out of a declaration's documentation.
  return added.length === 0 ? raised : [raised.trimEnd(), "", ...added, ""].join(normalizeLineEnds(file).lineEnd);
}

/** Returns the comments with which a user accepts these names by hand. They may be added beside those of lower counts. */
export function acceptingComments(file: Uint8Array, names: readonly string[]): string[] {
  const counts = countsIn(decodeText(file));
  return names.map((name) => raisedComment(name, counts));
}

function raisedComment(name: string, counts: ReadonlyMap<string, number>): string {
  return `// Pipit: accepted ${name} (${(counts.get(name) ?? 0) + 1})`;
}

function countsIn(file: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const [, name = "", count] of file.matchAll(commentPattern)) {
    // A merge may keep the comments of both sides.
    counts.set(name, Math.max(Number(count), counts.get(name) ?? 0));
  }
  return counts;
}
