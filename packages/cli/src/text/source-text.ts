/** Source text: a string that stays on one line, or members between brackets, which may be on lines of their own. */
export type SourceText =
  | string
  | {
      readonly open: string;
      readonly members: readonly SourceText[];
      readonly close: string;
      /** Written above it as a `/** … *\/` comment. */
      readonly comment?: string;
    };

/** Lines that are longer are broken where possible. */
const lineWidth = 100;

/** Puts text before and after. */
export function surround(before: string, text: SourceText, after: string): SourceText {
  if (typeof text === "string") return before + text + after;
  return { ...text, open: before + text.open, close: text.close + after };
}

/** Members between brackets, such as `f(` and `)`. If the only member has members itself, `f(` and its bracket share a line. */
export function bracket(open: string, members: readonly SourceText[], close: string): SourceText {
  const [only] = members;
  return members.length === 1 && open.endsWith("(") && only !== undefined
    ? surround(open, only, close)
    : { open, members, close };
}

/** Puts a comment above the text, unless it is empty. */
export function commented(comment: string, text: SourceText): SourceText {
  if (comment === "") return text;
  return typeof text === "string" ? { open: text, members: [], close: "", comment } : { ...text, comment };
}

/** Formats the text: each pair of brackets on one line if that fits, else with one member per line. */
export function format(text: SourceText, indent = ""): string {
  if (typeof text === "string") return text;
  const above = commentLines(text.comment, indent);
  const flat = flatten(text);
  if (text.members.length === 0 || (indent.length + flat.length <= lineWidth && !text.members.some(hasComment))) {
    return above + flat;
  }
  const innerIndent = `${indent}  `;
  const lines = text.members.map((member) => `${innerIndent}${format(member, innerIndent)},\n`);
  return `${above}${text.open}\n${lines.join("")}${indent}${text.close}`;
}

/** The comment, and the indentation of the line below it. */
function commentLines(comment: string | undefined, indent: string): string {
  if (comment === undefined) return "";
  const lines = comment.replaceAll("*/", "* /").split("\n");
  if (lines.length === 1) return `/** ${lines[0]} */\n${indent}`;
  return `/**\n${lines.map((line) => `${indent} * ${line}`.trimEnd()).join("\n")}\n${indent} */\n${indent}`;
}

function hasComment(text: SourceText): boolean {
  return typeof text !== "string" && (text.comment !== undefined || text.members.some(hasComment));
}

function flatten(text: SourceText): string {
  if (typeof text === "string") return text;
  const space = text.open.endsWith("{") && text.members.length > 0 ? " " : "";
  return `${text.open}${space}${text.members.map(flatten).join(", ")}${space}${text.close}`;
}
