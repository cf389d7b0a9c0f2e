/**
 * Thrift cannot reserve the id of a removed field. By convention the field stays as a comment, `// 4: string note`, and
 * so does a removed enum value, `// LOST = 3`.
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
