import type { ProtoSpan } from "@pipit/protobuf";

interface Edit extends ProtoSpan {
  readonly text: string;
}

/** A comment behind a statement, up to the end of the line. */
const commentBehind = /[ \t]*(?:\/\/.*|\/\*(?:(?!\*\/).)*\*\/[ \t]*$)/my;

/**
 * Changes to a text that keep everything else as people wrote it: comments, order and indentation. Lines end with `\n`; added lines are
 * given with two spaces for each level, and get the text's own indentation.
 */
export class TextEdits {
  readonly #text: string;
  readonly #edits: Edit[] = [];
  readonly #indent: string;

  constructor(text: string) {
    this.#text = text;
    this.#indent = /^(?:\t| {2,8})(?=[A-Za-z])/m.exec(text)?.[0] ?? "  ";
  }

  /** Puts text at `offset`. */
  insert(offset: number, text: string): void {
    this.#edits.push({ start: offset, end: offset, text });
  }

  /** Puts text before a declaration, and before the comments directly above it. */
  insertBefore(declaration: ProtoSpan, text: string): void {
    this.insert(this.#withComments(declaration).start, text);
  }

  /** Adds lines at the end of a declaration, before its `}`. */
  addInside({ start, end }: ProtoSpan, lines: readonly string[]): void {
    const brace = end - 1;
    const outer = /^[ \t]*/.exec(this.#text.slice(this.#lineStart(start), start))?.[0] ?? "";
    const added = lines.map((line) => `${outer}${this.indented(`  ${line}`)}\n`).join("");
    const lineStart = this.#lineStart(brace);
    const inside = this.#text.slice(0, brace).trimEnd().length;
    if (inside < lineStart) this.insert(lineStart, added);
    else this.#edits.push({ start: inside, end: brace, text: `\n${added}${outer}` });
  }

  /** Puts another statement in place of one and its comments, or only removes it. */
  replace(span: ProtoSpan, statement: string): void {
    const { start, end } = this.#withComments(span);
    const lineStart = this.#lineStart(start);
    const isAlone = this.#text.slice(lineStart, start).trim() === "" && this.#text.charAt(end) === "\n";
    if (statement === "" && isAlone) this.#edits.push({ start: lineStart, end: end + 1, text: "" });
    else this.#edits.push({ start, end, text: statement });
  }

  /** The text with all changes. */
  result(): string {
    let result = "";
    let at = 0;
    // What was added first at one place stands first, as sorting is stable.
    for (const { start, end, text } of this.#edits.sort((a, b) => a.start - b.start)) {
      // Changes inside something that was removed are gone with it.
      if (start < at) continue;
      result += this.#text.slice(at, start) + text;
      at = end;
    }
    return result + this.#text.slice(at);
  }

  /** A line with the text's indentation in place of two spaces for each level. */
  indented(line: string): string {
    return line.replaceAll(/^(?: {2})+/gm, (spaces) => this.#indent.repeat(spaces.length / 2));
  }

  #lineStart(offset: number): number {
    return offset === 0 ? 0 : this.#text.lastIndexOf("\n", offset - 1) + 1;
  }

  /** A statement with the comments directly above it, and the one behind it on its line. */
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
    commentBehind.lastIndex = end;
    return { start: from, end: end + (commentBehind.exec(this.#text)?.[0].length ?? 0) };
  }
}

/** A text with `\n` at the ends of lines, and what stands there in the file. */
export function normalizeLineEnds(text: string): { readonly text: string; readonly lineEnd: string } {
  for (const lineEnd of ["\r\n", "\r"]) {
    const lines = text.split(lineEnd);
    // A file with several kinds keeps them.
    if (lines.length > 1 && !lines.some((line) => /[\r\n]/.test(line))) return { text: lines.join("\n"), lineEnd };
  }
  return { text, lineEnd: "\n" };
}
