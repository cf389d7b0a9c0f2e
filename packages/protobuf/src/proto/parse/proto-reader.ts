import { decodeText, failAt, type Lexicon, type Reference, type Source, TokenReader } from "@pipit/formats/internal";
import { bytesOfLiteral, invalidEscape, parseIntegerLiteral } from "./literals.ts";
import { identifierOf } from "../model/options.ts";
import type { ProtoDeclaration, ProtoOption } from "../model/proto.ts";

const lexicon: Lexicon = {
  gap: /[\s\ufeff]+|\/\/[^\r\n]*|\/\*[^]*?\*\//y,
  name: /[A-Za-z_]\w*/,
  number: /0[xX][\da-fA-F]+|(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?/,
  mark: /[-+{}()[\]<>=;:,./]/,
};

/** Reads the tokens of a `.proto` file. */
export class ProtoReader extends TokenReader {
  constructor(source: Source) {
    super(source, lexicon);
  }

  /** Reads a `;`. If it is missing, the error points to the end of the statement, not to the next line. */
  endStatement(): void {
    if (!this.take(";")) failAt(this.source, this.end, `expected ";" before ${this.describeToken()}`);
  }

  /** Skips empty statements (`;`), then reads `mark` if it comes next. Returns whether the block ended. */
  override close(mark = "}"): boolean {
    while (this.take(";"));
    return super.close(mark);
  }

  /** Reads a dotted name, such as `.shop.v1.Order`. */
  reference(what: string): Reference {
    const at = this.token.start;
    let name = this.take(".") ? "." : "";
    name += this.name(what);
    while (this.take(".")) name += `.${this.name(what)}`;
    return { name, at };
  }

  integer(what: string): number {
    const sign = this.take("-") ? -1 : 1;
    const value = this.token.kind === "number" ? parseIntegerLiteral(this.token.text) : undefined;
    if (value === undefined) this.expected(what);
    this.position++;
    return sign * Number(value);
  }

  text(): string {
    return decodeText(this.bytes());
  }

  /** Reads a string literal as bytes. Adjacent literals are concatenated. */
  bytes(): Uint8Array {
    if (this.token.kind !== "text") this.expected("a string literal");
    const bytes: number[] = [];
    for (; this.token.kind === "text"; this.position++) {
      const literal = this.token.text.slice(1, -1);
      const invalid = invalidEscape(literal);
      if (invalid !== undefined) this.fail(`${invalid} is not a valid escape sequence: for a backslash, write \\\\`);
      for (const byte of bytesOfLiteral(literal)) bytes.push(byte);
    }
    return Uint8Array.from(bytes);
  }

  /** Returns the properties that all parsed declarations share: comment, source range, options and `deprecated`. */
  declaration(first: number, headerEnd: number, options: readonly ProtoOption[]): ProtoDeclaration {
    return {
      ...this.docAndSpan(first, headerEnd),
      deprecated: identifierOf(options, "deprecated") === "true",
      options,
    };
  }
}
