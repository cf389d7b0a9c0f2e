import { type Lexicon, type Reference, type Source, TokenReader } from "@pipit/idl/internal";
import type { ThriftBlock, ThriftDeclaration } from "./model.ts";
import { withoutRemoved } from "./removed-numbers.ts";

const lexicon: Lexicon = {
  gap: /[\s\ufeff]+|(?:\/\/|#)[^\r\n]*|\/\*[^]*?\*\//y,
  name: /[A-Za-z_](?:\.?\w)*/,
  number: /[-+]?(?:0[xX][\da-fA-F]+|(?:\d+(?:\.\d+)?|\.\d+)(?:[eE][+-]?\d+)?)/,
  mark: /[{}()[\]<>=;:,*&]/,
};

const escapes: Readonly<Record<string, string>> = { r: "\r", n: "\n", t: "\t", '"': '"', "'": "'", "\\": "\\" };

/** Reads the words of a `.thrift` file. */
export class ThriftReader extends TokenReader {
  constructor(source: Source) {
    super(source, lexicon);
  }

  /** Reads a name that may have that of another file before it. */
  reference(what: string): Reference {
    const at = this.token.start;
    return { name: this.name(what), at };
  }

  /** Reads the name of something that is declared here. */
  ownName(what: string): string {
    const { text } = this.token;
    if (text.includes(".")) this.fail(`${text} contains a dot, which is allowed only in references`);
    return this.name(what);
  }

  /** Reads the comma or semicolon that may stand behind most things. */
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

  /** Reads members up to the closing mark. The opening one was just read. */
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
   * As {@link rest}, for a declaration whose `}` was just read.
   *
   * @param headEnd offset behind its `{`, where a comment may follow
   */
  restOfBlock(first: number, name: string, headEnd: number): ThriftBlock {
    const bodyEnd = this.end;
    return { file: this.source.path, bodyEnd, ...this.rest(first, name, headEnd) };
  }

  /**
   * Reads what may stand behind a declaration: annotations, then a comma or semicolon.
   *
   * @param first position of the declaration's first token
   * @param headEnd where a comment may follow. Default: its end
   */
  rest(first: number, name: string, headEnd?: number): ThriftDeclaration {
    const annotations = this.annotations();
    this.separator();
    return { name, annotations, ...this.place(first, headEnd ?? this.end) };
  }

  /** As {@link rest}, for a field or a value of an enum. */
  member(first: number, name: string): ThriftDeclaration {
    const rest = this.rest(first, name);
    return { ...rest, doc: withoutRemoved(rest.doc) };
  }
}
