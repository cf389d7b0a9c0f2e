/** A fragment of source code: a string that is never wrapped, or a bracketed list whose members may be wrapped. */
export type SourceText =
  | string
  | {
      readonly open: string;
      readonly members: readonly SourceText[];
      readonly close: string;
      /** A doc comment to print above the fragment. */
      readonly comment?: string;
    };

/** The width of generated source code, in columns. Longer lines are wrapped where possible. */
const lineWidth = 100;

/** Adds a prefix and a suffix to a fragment of generated source code. */
export function surround(before: string, text: SourceText, after: string): SourceText {
  if (typeof text === "string") return before + text + after;
  return { ...text, open: before + text.open, close: text.close + after };
}

/** Builds a source code fragment for a bracketed list, such as `f(a, b)`, which can be wrapped over several lines. */
export function bracket(open: string, members: readonly SourceText[], close: string): SourceText {
  const [only] = members;
  return members.length === 1 && open.endsWith("(") && only !== undefined
    ? surround(open, only, close)
    : { open, members, close };
}

/** Attaches a doc comment to a fragment of generated source code, unless the comment is empty. */
export function commented(comment: string, text: SourceText): SourceText {
  if (comment === "") return text;
  return typeof text === "string" ? { open: text, members: [], close: "", comment } : { ...text, comment };
}

/** Renders a source code fragment: each bracketed list on one line if it fits, or else with one item per line. */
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

/** Formats a doc comment, followed by the indentation of the next line. */
function commentLines(comment: string | undefined, indent: string): string {
  if (comment === undefined) return "";
  // The text must neither end the comment nor be a compiler directive.
  const lines = comment.replaceAll("*/", "* /").replaceAll("@ts-", "@ ts-").split("\n");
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
