/**
 * Matches a commented-out field, `// 4: string note`, or enum value, `// LOST = 3`. Thrift cannot reserve the number of
 * a removed field or value, so by convention it stays as a comment.
 */
const removedMember = /(?:\/\/|#|\*)[ \t]*(?:(\d{1,5})[ \t]*:|\w+[ \t]*=[ \t]*(\d{1,10})\b)/g;

/** Finds the numbers of commented-out fields and enum values. */
export function removedNumbers(text: string): readonly number[] {
  return Array.from(text.matchAll(removedMember), ([, id, value]) => Number(id ?? value));
}

/** Removes the lines of commented-out fields and enum values from a doc comment. */
export function withoutRemoved(comment: string): string {
  const lines = comment.split("\n").filter((line) => !/^\s*(?:\d{1,5}\s*:|\w+\s*=\s*\d{1,10}\b)/.test(line));
  return lines.join("\n");
}
