import { commentOf } from "./comments.ts";
import { failAt, type Source, type Span } from "./source.ts";
import { type Lexicon, type Token, tokensOf } from "./tokens.ts";

/** A cursor over the tokens of a file. Its methods throw a SyntaxError that says what was expected. */
export class TokenReader {
  readonly source: Source;
  readonly #tokens: readonly Token[];
  /** Index of the next token. */
  position = 0;

  constructor(source: Source, lexicon: Lexicon) {
    this.source = source;
    this.#tokens = tokensOf(source, lexicon);
  }

  get token(): Token {
    // This runs several times per token, and `tokenAt` alone takes longer.
    return this.#tokens[this.position] ?? this.tokenAt(0);
  }

  /** Looks ahead without consuming: returns the next token for a `count` of 0, the token after it for 1, and so on. */
  tokenAt(count: number): Token {
    return this.#tokens[Math.min(this.position + count, this.#tokens.length - 1)] as Token;
  }

  /** The offset in the file just after the last token that was read. */
  get end(): number {
    return this.#tokens[this.position - 1]?.end ?? 0;
  }

  /** Consumes the next token if it is `text`, and returns whether it was. */
  take(text: string): boolean {
    if (this.token.text !== text || text === "") return false;
    this.position++;
    return true;
  }

  /** Consumes and returns the next token if it is one of `words`. Otherwise returns an empty string. */
  takeOne<W extends string>(words: readonly W[]): W | "" {
    return words.find((word) => this.take(word)) ?? "";
  }

  expect(text: string): void {
    if (!this.take(text)) this.expected(`"${text}"`);
  }

  /** Reads `{`, and returns the offset after it. */
  open(): number {
    this.expect("{");
    return this.end;
  }

  /** Reads the closing `mark` if it comes next. @throws SyntaxError at the end of the file */
  close(mark = "}"): boolean {
    if (this.token.kind === "end") this.fail(`unexpected end of file: expected "${mark}"`);
    return this.take(mark);
  }

  name(what: string): string {
    const { kind, text } = this.token;
    if (kind !== "name") this.expected(what);
    this.position++;
    return text;
  }

  /**
   * Returns the span and doc comment of the declaration that was just read.
   *
   * @param first index of the declaration's first token
   * @param headerEnd offset after its `;` or `{`, where a trailing comment may follow
   */
  docAndSpan(first: number, headerEnd: number): { readonly doc: string; readonly span: Span } {
    const { start } = this.#tokens[first] as Token;
    const { text, skipsDocs } = this.source;
    const doc = skipsDocs === true ? "" : commentOf(text, this.#tokens[first - 1]?.end ?? 0, start, headerEnd);
    return { doc, span: { start, end: this.end } };
  }

  /** Formats the next token for an error message. */
  describeToken(): string {
    const { kind, text } = this.token;
    if (kind === "end") return "the end of the file";
    return kind === "text" ? text : `"${text}"`;
  }

  expected(what: string): never {
    this.fail(`expected ${what}, got ${this.describeToken()}`);
  }

  /** Throws a SyntaxError at the next token. */
  fail(message: string): never {
    failAt(this.source, this.token.start, message);
  }
}
