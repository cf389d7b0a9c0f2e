import { failAt, type Lexicon, type Reference, type Source, TokenReader } from "@pipit/idl/internal";
import { bytesOfLiteral, oddEscape, textOfBytes, wholeNumber } from "./literals.ts";
import { identifierOf } from "../model/options.ts";
import type { ProtoDeclaration, ProtoOption } from "../model/proto.ts";

const lexicon: Lexicon = {
  gap: /[\s\ufeff]+|\/\/[^\r\n]*|\/\*[^]*?\*\//y,
  name: /[A-Za-z_]\w*/,
  number: /0[xX][\da-fA-F]+|(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][+-]?\d+)?/,
  mark: /[-+{}()[\]<>=;:,./]/,
};

/** Reads the words of a `.proto` file. */
export class ProtoReader extends TokenReader {
  constructor(source: Source) {
    super(source, lexicon);
  }

  /** Reads the `;`. If it is missing, the error is where it belongs, and not on the next line. */
  endStatement(): void {
    if (!this.take(";")) failAt(this.source, this.end, `expected ";" before ${this.describeToken()}`);
  }

  /** Reads empty statements, then `}` if it comes next. */
  override close(): boolean {
    while (this.take(";"));
    return super.close();
  }

  /** Reads a name with dots. */
  reference(what: string): Reference {
    const at = this.token.start;
    let name = this.take(".") ? "." : "";
    name += this.name(what);
    while (this.take(".")) name += `.${this.name(what)}`;
    return { name, at };
  }

  integer(what: string): number {
    const sign = this.take("-") ? -1 : 1;
    const value = this.token.kind === "number" ? wholeNumber(this.token.text) : undefined;
    if (value === undefined) this.expected(what);
    this.position++;
    return sign * Number(value);
  }

  text(): string {
    return textOfBytes(this.bytes());
  }

  /** Reads a text as bytes. Several behind each other are one. */
  bytes(): Uint8Array {
    if (this.token.kind !== "text") this.expected("a string literal");
    let literals = "";
    for (; this.token.kind === "text"; this.position++) {
      const literal = this.token.text.slice(1, -1);
      const odd = oddEscape(literal);
      if (odd !== undefined) this.fail(`${odd} is not a valid escape sequence: for a backslash, write \\\\`);
      literals += literal;
    }
    return bytesOfLiteral(literals);
  }

  /** What all declarations have. The parameters are those of {@link place}. */
  declaration(first: number, headEnd: number, options: readonly ProtoOption[]): ProtoDeclaration {
    return { ...this.place(first, headEnd), deprecated: identifierOf(options, "deprecated") === "true", options };
  }
}
