/**
 * The comment that belongs to a declaration: the one directly above it, or else one behind it on the same line.
 *
 * @param text the file
 * @param before end of the token before the declaration, 0 if there is none
 * @param start start of the declaration
 * @param end end of its first line of code: after its `;` or `{`
 */
export function commentOf(text: string, before: number, start: number, end: number): string {
  return commentAbove(text.slice(before, start), before === 0) || commentBehind(text, end);
}

/** `#` begins a comment in Thrift. */
const oneComment = /(?:\/\/|#)([^\r\n]*)|\/\*([^]*?)\*\//g;

/**
 * The last comment in `gap`, the spaces and comments between two tokens. A blank line below separates a comment from what follows, and
 * one that begins on the line of the token before belongs to that. Lines with `//` below each other are one comment.
 */
function commentAbove(gap: string, isStart: boolean): string {
  let found: string[] = [];
  let isLines = false;
  let at = 0;
  for (const { 0: whole, 1: line, 2: block, index } of gap.matchAll(oneComment)) {
    const between = gap.slice(at, index);
    const isOwnLine = isStart || /[\r\n]/.test(gap.slice(0, index));
    if (line === undefined || !isLines || hasBlankLine(between)) found = [];
    if (isOwnLine) found.push(line === undefined ? cleanBlock(block as string) : line.replace(/^ /, ""));
    isLines = line !== undefined && isOwnLine;
    at = index + whole.length;
  }
  return hasBlankLine(gap.slice(at)) ? "" : tidy(found.join("\n"));
}

/** A longer comment behind a declaration is none of it. */
const maxBehindChars = 4096;

function commentBehind(text: string, end: number): string {
  const rest = text.slice(end, end + maxBehindChars);
  const [, line, block = ""] = /^[ \t]*(?:(?:\/\/|#)([^\r\n]*)|\/\*([^]*?)\*\/[ \t]*(?![^\r\n]))/.exec(rest) ?? [];
  return tidy(line === undefined ? cleanBlock(block) : line.replace(/^ /, ""));
}

function hasBlankLine(text: string): boolean {
  return /(?:\r\n|\r(?!\n)|\n)[^\S\r\n]*(?:\r|\n)/.test(text);
}

/** A comment between slashes and stars, without the stars that begin its lines. */
function cleanBlock(block: string): string {
  return withoutStarsBehind(block)
    .split(/\r\n|\r|\n/)
    .map((line, i) => (i === 0 ? line.replace(/^\** ?/, "") : line.replace(/^\s*\*? ?/, "")))
    .join("\n");
}

/** People frame headings with stars. */
function withoutStarsBehind(block: string): string {
  let end = block.length;
  while (block.charAt(end - 1) === "*") end--;
  return block.slice(0, end);
}

/** Without spaces at the ends of lines, and without empty lines around it. */
function tidy(text: string): string {
  const lines = text
    .replaceAll("\u00a0", " ")
    .split("\n")
    .map((line) => line.trimEnd());
  while (lines[0] === "") lines.shift();
  return lines.join("\n").trimEnd();
}
