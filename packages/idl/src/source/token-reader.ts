import { commentOf } from "./comments.ts";
import { failAt, type Source } from "./source.ts";
import type { Token } from "./tokens.ts";

/** Reads the words of a file one by one, and says what it expected instead. */
export class TokenReader {
  readonly source: Source;
  readonly #tokens: readonly Token[];
  /** Index of the next token. */
  position = 0;

  constructor(source: Source, tokens: readonly Token[]) {
    this.source = source;
    this.#tokens = tokens;
  }

  get token(): Token {
    return this.tokenAt(0);
  }

  /** The token `count` places after the next one. */
  tokenAt(count: number): Token {
    return this.#tokens[Math.min(this.position + count, this.#tokens.length - 1)] as Token;
  }

  /** The end of the last token that was read. */
  get end(): number {
    return this.#tokens[this.position - 1]?.end ?? 0;
  }

  /** Reads this word if it comes next. */
  take(text: string): boolean {
    if (this.token.text !== text || text === "") return false;
    this.position++;
    return true;
  }

  /** Reads whichever of these words comes next. */
  takeOne<W extends string>(words: readonly W[]): W | "" {
    return words.find((word) => this.take(word)) ?? "";
  }

  expect(text: string): void {
    if (!this.take(text)) this.expected(`"${text}"`);
  }

  name(what: string): string {
    const { kind, text } = this.token;
    if (kind !== "name") this.expected(what);
    this.position++;
    return text;
  }

  /**
   * Where a declaration stands, and its comment.
   *
   * @param first position of the declaration's first token; its last one was just read
   * @param headEnd offset behind its `;` or `{`, where a comment may follow
   */
  place(first: number, headEnd: number): { readonly doc: string; readonly span: Pick<Token, "start" | "end"> } {
    const { start } = this.#tokens[first] as Token;
    const doc = commentOf(this.source.text, this.#tokens[first - 1]?.end ?? 0, start, headEnd);
    return { doc, span: { start, end: this.end } };
  }

  expected(what: string): never {
    this.fail(`expected ${what}, got ${describe(this.token)}`);
  }

  /** Refuses the next token. */
  fail(message: string): never {
    failAt(this.source, this.token.start, message);
  }
}

export function describe({ kind, text }: Token): string {
  if (kind === "end") return "the end of the file";
  return kind === "text" ? text : `"${text}"`;
}
