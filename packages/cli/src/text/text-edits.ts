import type { ProtoSpan } from "@pipit/protobuf";

interface Edit extends ProtoSpan {
  readonly text: string;
}

/** Matches a trailing comment after a statement, up to the end of the line. */
const trailingComment = /[ \t]*(?:\/\/.*|\/\*(?:(?!\*\/).)*\*\/[ \t]*$)/my;

/**
 * Collects edits to an IDL file, and preserves its comments, order and indentation. Lines must end with `\n`. Pass new
 * lines indented by two spaces per level; they are converted to the file's indentation.
 */
export class TextEdits {
  readonly #text: string;
  readonly #edits: Edit[] = [];
  readonly #indent: string;

  constructor(text: string) {
    this.#text = text;
    this.#indent = /^(?:\t| {2,8})(?=[A-Za-z])/m.exec(text)?.[0] ?? "  ";
  }

  /** Inserts text at `offset`. */
  insert(offset: number, text: string): void {
    this.#edits.push({ start: offset, end: offset, text });
  }

  /** Inserts text before a declaration and its leading comments. */
  insertBefore(declaration: ProtoSpan, text: string): void {
    this.insert(this.#withComments(declaration).start, text);
  }

  /** Returns the lines of a declaration's leading comments, without indentation. */
  commentsAbove(declaration: ProtoSpan): string[] {
    const lines = this.#text.slice(this.#withComments(declaration).start, declaration.start).split("\n");
    return lines.slice(0, -1).map((line) => line.trim());
  }

  /** Replaces a declaration's leading comments. A declaration that shares its line gets a new one. */
  setCommentsAbove(declaration: ProtoSpan, lines: readonly string[]): void {
    const before = this.#text.slice(this.#lineStart(declaration.start), declaration.start);
    const isAlone = before.trim() === "";
    const lineBreak = `\n${isAlone ? before : this.#indent}`;
    const text = (isAlone ? "" : lineBreak) + lines.join(lineBreak) + lineBreak;
    this.#edits.push({ start: this.#withComments(declaration).start, end: declaration.start, text });
  }

  /** Adds lines at the end of a declaration, before its `}`. */
  addInside({ start, end }: ProtoSpan, lines: readonly string[]): void {
    if (lines.length === 0) return;
    const brace = end - 1;
    const outer = /^[ \t]*/.exec(this.#text.slice(this.#lineStart(start), start))?.[0] ?? "";
    const added = lines.map((line) => `${outer}${this.indented(`  ${line}`)}\n`).join("");
    const lineStart = this.#lineStart(brace);
    const inside = this.#text.slice(0, brace).trimEnd().length;
    if (inside < lineStart) this.insert(lineStart, added);
    else this.#edits.push({ start: inside, end: brace, text: `\n${added}${outer}` });
  }

  /** Replaces a statement and its comments. An empty `statement` removes them. */
  replace(span: ProtoSpan, statement: string): void {
    const { start, end } = this.#withComments(span);
    const lineStart = this.#lineStart(start);
    const isAlone = this.#text.slice(lineStart, start).trim() === "" && this.#text.charAt(end) === "\n";
    if (statement === "" && isAlone) this.#edits.push({ start: lineStart, end: end + 1, text: "" });
    else this.#edits.push({ start, end, text: statement });
  }

  /** Replaces a statement and its trailing comment, and keeps its leading comments. */
  replaceBelowComments(span: ProtoSpan, statement: string): void {
    this.#edits.push({ start: span.start, end: this.#withComments(span).end, text: statement });
  }

  /** Returns the text with all edits applied. */
  result(): string {
    let result = "";
    let at = 0;
    // The sort is stable, so insertions at the same offset keep their order.
    for (const { start, end, text } of this.#edits.sort((a, b) => a.start - b.start)) {
      // Skip edits inside a range that was replaced.
      if (start < at) continue;
      result += this.#text.slice(at, start) + text;
      at = end;
    }
    return result + this.#text.slice(at);
  }

  /** Converts two-space indentation to the file's indentation. */
  indented(line: string): string {
    return line.replaceAll(/^(?: {2})+/gm, (spaces) => this.#indent.repeat(spaces.length / 2));
  }

  #lineStart(offset: number): number {
    return offset === 0 ? 0 : this.#text.lastIndexOf("\n", offset - 1) + 1;
  }

  /** Extends the span of a statement to its leading comments and its trailing comment. */
  #withComments({ start, end }: ProtoSpan): ProtoSpan {
    let from = start;
    for (let lineStart = this.#lineStart(from); lineStart > 0; lineStart = this.#lineStart(from)) {
      const above = this.#lineStart(lineStart - 1);
      const line = this.#text.slice(above, lineStart - 1);
      if (this.#text.slice(lineStart, from).trim() !== "") break;
      const open = line.trimEnd().endsWith("*/") ? this.#text.lastIndexOf("/*", lineStart) : -1;
      if (line.trimStart().startsWith("//")) from = above + line.indexOf("//");
      else if (open >= 0 && this.#text.slice(this.#lineStart(open), open).trim() === "") from = open;
      else break;
    }
    trailingComment.lastIndex = end;
    return { start: from, end: end + (trailingComment.exec(this.#text)?.[0].length ?? 0) };
  }
}

/** Converts line endings to LF, and returns the original line ending too. */
export function normalizeLineEnds(text: string): { readonly text: string; readonly lineEnd: string } {
  for (const lineEnd of ["\r\n", "\r"]) {
    const lines = text.split(lineEnd);
    // A file with mixed line endings is left unchanged.
    if (lines.length > 1 && !lines.some((line) => /[\r\n]/.test(line))) return { text: lines.join("\n"), lineEnd };
  }
  return { text, lineEnd: "\n" };
}
