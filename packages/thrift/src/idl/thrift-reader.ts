import { type Lexicon, type Reference, type Source, TokenReader } from "@pipit/formats/internal";
import type { ThriftBlock, ThriftDeclaration } from "./model.ts";

const lexicon: Lexicon = {
  gap: /[\s\ufeff]+|(?:\/\/|#)[^\r\n]*|\/\*[^]*?\*\//y,
  name: /[A-Za-z_](?:\.?\w)*/,
  number: /[-+]?(?:0[xX][\da-fA-F]+|(?:\d+(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d+)?)/,
  mark: /[{}()[\]<>=;:,*&]/,
};

const escapes: Readonly<Record<string, string>> = { r: "\r", n: "\n", t: "\t", '"': '"', "'": "'", "\\": "\\" };

/** Reads the tokens of a `.thrift` file. */
export class ThriftReader extends TokenReader {
  constructor(source: Source) {
    super(source, lexicon);
  }

  /** Reads a name, which may have the prefix of an included file. */
  reference(what: string): Reference {
    const at = this.token.start;
    return { name: this.name(what), at };
  }

  /** Reads the name in a declaration, which must not contain a dot. */
  ownName(what: string): string {
    const { text } = this.token;
    if (text.includes(".")) this.fail(`the declared name ${text} must not contain a dot`);
    return this.name(what);
  }

  /** Reads the optional comma or semicolon after a declaration or list item. */
  separator(): void {
    if (!this.take(",")) this.take(";");
  }

  text(): string {
    const { kind, text } = this.token;
    if (kind !== "text") this.expected("a string literal");
    const value = text.slice(1, -1).replaceAll(/\\([^])/g, (escape, character: string) => {
      return escapes[character] ?? this.fail(`${escape} is not a valid escape sequence: for a backslash, write \\\\`);
    });
    this.position++;
    return value;
  }

  /** Calls `readMember` until the closing bracket `close`. The opening bracket was just read. */
  until(close: string, readMember: () => void): void {
    while (!this.close(close)) readMember();
  }

  /** Reads `(name = "value", …)`, if it comes next. */
  annotations(): ReadonlyMap<string, string> {
    const found = new Map<string, string>();
    if (!this.take("(")) return found;
    this.until(")", () => {
      const name = this.name("the name of an annotation");
      found.set(name, this.take("=") ? this.text() : "1");
      this.separator();
    });
    return found;
  }

  /**
   * Reads the annotations and separator after a declaration's closing `}`, and returns its common properties.
   *
   * @param headerEnd offset after its `{`, where a trailing comment may follow
   */
  restOfBlock(first: number, name: string, headerEnd: number): ThriftBlock {
    const bodyEnd = this.end;
    return { file: this.source.path, bodyEnd, ...this.rest(first, name, headerEnd) };
  }

  /** Finishes parsing a struct or enum after its `}`. Also returns the ids of commented-out fields or values. */
  restOfType(first: number, name: string, headerEnd: number): ThriftBlock & { removedNumbers: readonly number[] } {
    const body = this.source.text.slice(headerEnd, this.end);
    return { removedNumbers: removedNumbers(body), ...this.restOfBlock(first, name, headerEnd) };
  }

  /**
   * Reads the rest of a declaration: optional annotations, then an optional comma or semicolon.
   *
   * @param first index of the declaration's first token
   * @param headerEnd offset where a trailing comment may follow. Default: the end of the declaration
   */
  rest(first: number, name: string, headerEnd?: number): ThriftDeclaration {
    const annotations = this.annotations();
    this.separator();
    return { name, annotations, ...this.docAndSpan(first, headerEnd ?? this.end) };
  }

  /** Reads the annotations and separator that end a field or enum value, and returns its common properties. */
  member(first: number, name: string): ThriftDeclaration {
    const rest = this.rest(first, name);
    return { ...rest, doc: withoutRemoved(rest.doc) };
  }
}

/**
 * Matches a commented-out field, `// 4: string note`, or enum value, `// LOST = 3`. Thrift cannot reserve the number of
 * a removed field or value, so by convention it stays as a comment. A field without an id has a negative number.
 */
const removedMember = /(?:\/\/|#|\*)[ \t]*(?:(-?\d{1,5})[ \t]*:|\w+[ \t]*=[ \t]*(-?\d{1,10})\b)/g;

/** Finds the numbers of commented-out fields and enum values. */
export function removedNumbers(text: string): readonly number[] {
  return Array.from(text.matchAll(removedMember), ([, id, value]) => Number(id ?? value));
}

/** Removes the lines of commented-out fields and enum values from a doc comment. Keeps `-1: no limit`. */
function withoutRemoved(comment: string): string {
  const lines = comment.split("\n").filter((line) => !/^\s*(?:\d{1,5}\s*:|\w+\s*=\s*\d{1,10}\b)/.test(line));
  return lines.join("\n");
}
