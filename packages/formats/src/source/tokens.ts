import { failAt, type Source, type Span } from "./source.ts";

/** A token of an IDL file. */
export interface Token extends Span {
  /** The token's kind: `text` is a string literal, `mark` a punctuation character, and `end` the end of the file. */
  readonly kind: "name" | "number" | "text" | "mark" | "end";
  /** The source text, including the quotes of a string literal. */
  readonly text: string;
}

/** The lexical rules of an IDL. */
export interface Lexicon {
  /** Matches whitespace or one comment. Must be sticky. */
  readonly gap: RegExp;
  /** Matches an identifier. Like the `number` pattern, it must not have capturing groups. */
  readonly name: RegExp;
  readonly number: RegExp;
  /** Matches the valid punctuation characters. */
  readonly mark: RegExp;
}

/** A string literal on one line, in double or single quotes. */
const stringLiteral = /"[^"\\\r\n]*(?:\\[^\r\n][^"\\\r\n]*)*"|'[^'\\\r\n]*(?:\\[^\r\n][^'\\\r\n]*)*'/;

/** Splits a file into tokens. The last token has the kind `end`. */
export function tokensOf(source: Source, lexicon: Lexicon): readonly Token[] {
  const { text } = source;
  const token = new RegExp(`(${lexicon.name.source})|(${lexicon.number.source})|(${stringLiteral.source})|[^]`, "y");
  const tokens: Token[] = [];
  for (let at = 0; ;) {
    const start = skipGap(text, at, lexicon);
    if (start >= text.length) {
      tokens.push({ kind: "end", text: "", start: text.length, end: text.length });
      return tokens;
    }
    token.lastIndex = start;
    const [found, name, number, quoted] = token.exec(text) as RegExpExecArray;
    at = token.lastIndex;
    const kind = name !== undefined ? "name" : number !== undefined ? "number" : quoted !== undefined ? "text" : "mark";
    if (kind === "mark") assertValidCharacter(source, start, found, lexicon);
    if (kind === "number" && /\w/.test(text.charAt(at)))
      failAt(source, start, `"${found}${text.charAt(at)}…" is not a valid number`);
    tokens.push({ kind, text: found, start, end: at });
  }
}

/** Skips whitespace and comments, and returns the offset of the next token. */
function skipGap(text: string, from: number, { gap }: Lexicon): number {
  let at = from;
  for (gap.lastIndex = at; gap.test(text);) at = gap.lastIndex;
  return at;
}

/** Throws a SyntaxError for a character that cannot start a token, naming the likely cause. */
function assertValidCharacter(source: Source, start: number, character: string, { mark }: Lexicon): void {
  if (character === '"' || character === "'") failAt(source, start, "unterminated string literal");
  if (character === "/" && source.text.charAt(start + 1) === "*") failAt(source, start, "unterminated comment");
  if (/[“”„‘’«»]/.test(character)) failAt(source, start, `${character} is a typographic quote: use " instead`);
  if (mark.test(character)) return;
  const code = source.text.codePointAt(start) as number;
  // Not a literal, whose Unicode tables V8 would build while it parses this file, in every process.
  const name = new RegExp("[\\p{L}\\p{N}\\p{P}\\p{S}]", "u").test(String.fromCodePoint(code))
    ? `"${String.fromCodePoint(code)}"`
    : "an invisible character";
  failAt(source, start, `${name} (U+${code.toString(16).toUpperCase().padStart(4, "0")}) is not allowed here`);
}
