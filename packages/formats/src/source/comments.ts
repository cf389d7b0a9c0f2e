/**
 * Returns the doc comment of a declaration: the comment directly above it, or else a trailing one on its line.
 *
 * @param text the text of the file
 * @param before end of the token before the declaration, 0 if there is none
 * @param start start of the declaration
 * @param end end of the declaration's first line, after its `;` or `{`
 */
export function commentOf(text: string, before: number, start: number, end: number): string {
  return leadingComment(text.slice(before, start), before === 0) || trailingComment(text, end);
}

/** Matches a line or block comment. `#` starts a line comment in Thrift. */
const commentPattern = /(?:\/\/|#)([^\r\n]*)|\/\*([^]*?)\*\//g;

/**
 * Returns the last comment in `gap`, the text between two tokens. Ignores a comment that is followed by a blank line or
 * starts on the line of the previous token. Consecutive line comments count as one.
 */
function leadingComment(gap: string, isStart: boolean): string {
  let found: string[] = [];
  let isLines = false;
  let isOwnLine = isStart;
  let at = 0;
  for (const { 0: whole, 1: line, 2: block, index } of gap.matchAll(commentPattern)) {
    const between = gap.slice(at, index);
    isOwnLine ||= /[\r\n]/.test(between);
    if (line === undefined || !isLines || hasBlankLine(between)) found = [];
    if (isOwnLine) found.push(line === undefined ? cleanBlock(block as string) : line.replace(/^ /, ""));
    isLines = line !== undefined && isOwnLine;
    isOwnLine ||= /[\r\n]/.test(whole);
    at = index + whole.length;
  }
  return hasBlankLine(gap.slice(at)) ? "" : tidy(found.join("\n"));
}

/** How far to search for a trailing comment, in characters. */
const maxTrailingChars = 4096;

function trailingComment(text: string, end: number): string {
  const rest = text.slice(end, end + maxTrailingChars);
  const [, line, block = ""] = /^[ \t]*(?:(?:\/\/|#)([^\r\n]*)|\/\*([^]*?)\*\/[ \t]*(?![^\r\n]))/.exec(rest) ?? [];
  return tidy(line === undefined ? cleanBlock(block) : line.replace(/^ /, ""));
}

function hasBlankLine(text: string): boolean {
  return /(?:\r\n|\r(?!\n)|\n)[^\S\r\n]*(?:\r|\n)/.test(text);
}

/** Strips the leading stars from the lines of a block comment. */
function cleanBlock(block: string): string {
  return stripTrailingStars(block)
    .split(/\r\n|\r|\n/)
    .map((line, i) => (i === 0 ? line.replace(/^\** ?/, "") : line.replace(/^\s*\*? ?/, "")))
    .join("\n");
}

/** Strips the trailing stars of a banner comment. */
function stripTrailingStars(block: string): string {
  let end = block.length;
  while (block.charAt(end - 1) === "*") end--;
  return block.slice(0, end);
}

/** Strips trailing spaces from each line, and leading and trailing empty lines. */
function tidy(text: string): string {
  const lines = text
    .replaceAll("\u00a0", " ")
    .split("\n")
    .map((line) => line.trimEnd());
  return lines.join("\n").replace(/^\n+/, "").trimEnd();
}
