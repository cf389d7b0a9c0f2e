import { fail, unitAt } from "@pipit/codec/internal";

/** The limit on nested objects and arrays. It allows Protobuf's usual 100 levels of messages, each in a list. */
const maxDepth = 200;

// Character codes.
const space = 0x20;
const quote = 0x22;
const backslash = 0x5c;
const firstSurrogate = 0xd800;

const numberToken = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;

/**
 * A pull parser for JSON (RFC 8259). Unlike `JSON.parse`, it keeps all digits of a number, shows duplicate keys, limits
 * the depth, and builds no tree.
 */
export class JsonReader {
  pos = 0;
  readonly #text: string;
  #depth = 0;
  /** Whether the last token opened an object or array, so that no comma follows. */
  #isFirst = false;
  /** The position of the `@type` value of each object that has been skipped, by the position of the object. */
  #typePositions: Map<number, number> | undefined;

  constructor(text: string) {
    this.#text = text;
  }

  /** Skips whitespace, and returns the next character without consuming it. Empty at the end of the text. */
  peek(): string {
    let next = this.#text.charAt(this.pos);
    while (next === " " || next === "\n" || next === "\r" || next === "\t") next = this.#text.charAt(++this.pos);
    return next;
  }

  /** Consumes `token` if it is next. */
  take(token: string): boolean {
    if (this.peek() !== token[0] || (token.length > 1 && !this.#text.startsWith(token, this.pos))) return false;
    this.pos += token.length;
    return true;
  }

  /** Throws an error that names what is next in place of `what`. */
  expected(what: string): never {
    const next = this.peek();
    if (next === "") fail("truncated", `expected ${what}, got the end of the JSON text`);
    fail("type", `expected ${what}, got ${JSON.stringify(next)} at position ${this.pos}`);
  }

  /** Enters an object or array. Read its members while {@link more} returns true. */
  open(bracket: "{" | "["): void {
    if (!this.take(bracket)) this.expected(bracket === "{" ? "an object" : "an array");
    if (++this.#depth > maxDepth) fail("depth", `nested deeper than ${maxDepth}`);
    this.#isFirst = true;
  }

  /** Whether the current object or array has another member. Consumes the comma or the closing bracket. */
  more(bracket: "}" | "]"): boolean {
    const isEnd = this.take(bracket);
    if (isEnd) this.#depth--;
    else if (!this.#isFirst && !this.take(",")) this.expected(`"," or "${bracket}"`);
    this.#isFirst = false;
    return !isEnd;
  }

  key(): string {
    const key = this.string();
    return this.take(":") ? key : this.expected('":"');
  }

  string(): string {
    if (!this.take('"')) this.expected("a string");
    const text = this.#text;
    const start = this.pos;
    let end = start;
    let isVerbatim = true;
    for (let code = unitAt(text, end); code !== quote; code = unitAt(text, ++end)) {
      if (code >= space && code !== backslash && code < firstSurrogate) continue;
      if (end >= text.length) fail("truncated", "unterminated string");
      if (code === backslash) end++;
      isVerbatim = false;
    }
    this.pos = end + 1;
    return isVerbatim ? text.slice(start, end) : unescaped(text.slice(start - 1, end + 1));
  }

  /** Returns the text of a number, which ProtoJSON also allows in quotes. */
  number(): string {
    if (this.peek() === '"') return this.string();
    const start = (numberToken.lastIndex = this.pos);
    if (!numberToken.test(this.#text)) this.expected("a number");
    this.pos = numberToken.lastIndex;
    return this.#text.slice(start, this.pos);
  }

  /** Skips a value, and checks its syntax. */
  skip(): void {
    const next = this.peek();
    const start = this.pos;
    if (next === "[") for (this.open("["); this.more("]");) this.skip();
    else if (next === "{") {
      for (this.open("{"); this.more("}"); this.skip()) {
        if (this.key() === "@type") this.#typePositions?.set(start, this.pos);
      }
    } else if (!this.take("null") && !this.take("true") && !this.take("false")) this.number();
  }

  /** Looks ahead for the `@type` of the next object. Nested `Any` messages are scanned only once. */
  peekType(): string | undefined {
    if (this.peek() !== "{") this.expected("an object");
    const start = this.pos;
    const positions = (this.#typePositions ??= new Map<number, number>());
    if (!positions.has(start)) this.skip();
    this.pos = positions.get(start) ?? start;
    const type = this.pos === start ? undefined : this.string();
    this.pos = start;
    return type;
  }
}

function unescaped(literal: string): string {
  let value: string;
  try {
    value = JSON.parse(literal) as string;
  } catch {
    fail("malformed", "a string has an invalid escape sequence or a control character");
  }
  return /\p{Cs}/u.test(value) ? fail("text", "a string has a lone surrogate") : value;
}
