/**
 * Generates the source of a compiled codec: straight-line code for one schema. Each schema node emits its own
 * statements (`genEncode`, `genDecode`), and `compile.ts` puts the functions around them. Names from the schema appear
 * only as JSON strings; functions, tables and defaults are *externals*, which are passed in as a list.
 *
 * Names in the generated text are short. In encoders and decoders:
 *
 * | name | meaning |
 * |---|---|
 * | `x`, `x0`, `x1` … | the list of externals, and each of them |
 * | `bad()` | bails out. The interpreter then processes the whole message again and reports the error |
 * | `_0`, `_1` … | local variables, and functions of nodes that are used several times |
 * | `p` | position in the bytes: each function takes it as a parameter |
 * | `d` | depth of recursion |
 * | `h` | head bits of the value, in functions of nodes |
 *
 * In the encoder:
 *
 * | name | meaning |
 * |---|---|
 * | `v` | the value |
 * | `w`; `B`, `V`, `L` | the `Writer`; its bytes, their `DataView` and their length |
 * | `G(p,n)` | reserves `n` bytes at `p`, and reloads `B`, `V` and `L` |
 * | `t` | the narrow text so far (docs/spec/codec-format.md, section 5) |
 * | `S` | the object `{t}`, in which functions of nodes share the narrow text |
 * | `F(t)`, `Z` | moves a long `t` into the list of pieces `Z`, and returns the empty string as the new `t` |
 * | `X` | the wide strings so far, `undefined` if there are none |
 * | `M` | how each string of the schema is checked for wide characters: see `encoderSource` in compile.ts |
 * | `busy` | 1 while a message is written: a nested `encode` bails out |
 *
 * In the decoder:
 *
 * | name | meaning |
 * |---|---|
 * | `B`, `V`, `E` | the bytes, their `DataView`, and where the data ends |
 * | `P` | the position after the value that a function has just read |
 * | `U(p)` | reads a varint of several bytes |
 * | `S(n)` | takes the next string, where `n` is its encoded length |
 * | `Q`, `R` | free values and unclaimed bits that are left (`DecodeState` in state.ts has both) |
 * | `I` | the input of dense lists and `any` (`ListInput`, `CborInput`) |
 * | `views` | whether `bytes` values are views of the input |
 *
 * Reads past the end of `B` are not checked one by one: they leave `p` past `E`, which is checked once, at the end of
 * the message. Counts are checked before memory is allocated.
 */
import { chargeMemory } from "../bytes/decoded-size.ts";
import { genStructDecode, genStructEncode } from "./generator-members.ts";
import type { Node } from "./node.ts";
import { nodesOf } from "./plan.ts";
import { maxMembersPerFunction } from "../support/function-size.ts";
import { Source } from "../support/source.ts";
import { maxDepth, writeVarint } from "./state.ts";

/** Builds the source of an encoder or a decoder. Strings such as `v` and `head` are expressions in that source. */
export class Generator extends Source {
  /** Statements that a decoder runs at the start of each message. */
  prologue = "";
  /** How many string-writing statements were generated. Each remembers at run time if it has seen non-Latin-1 text. */
  stringCount = 0;
  /** The output bytes that enclosing generated code has reserved but not written. Inner code must keep them free. */
  reserved = 0;
  // `struct` gets these functions from the generator, so that bundlers drop them together with it.
  readonly genStructEncode: typeof genStructEncode = genStructEncode;
  readonly genStructDecode: typeof genStructDecode = genStructDecode;
  readonly #isEncoder: boolean;
  /** The number of uses in the schema from which a container is compiled to its own function instead of being inlined. */
  readonly #functionUses: number;
  readonly #functionNames = new Map<Node, string>();
  /** The variable of the generated encoder that collects the message's Latin-1 strings. */
  textName: "t" | "S.t" = "t";

  /**
   * Whether the code is for `compileToSource`. Users keep those modules, and `precompiled` accepts one only if it would
   * generate the same text. So that text must not change, and lacks the optimizations that came later.
   */
  readonly isSaved: boolean;

  constructor(root: Node, isEncoder: boolean, externals: Map<unknown, string>, isSaved: boolean) {
    super();
    this.isSaved = isSaved;
    this.externals = externals;
    this.#isEncoder = isEncoder;
    const memberCount = [...nodesOf(root)].reduce((sum, { children }) => sum + children.length, 0);
    this.#functionUses = memberCount > maxMembersPerFunction && !isSaved ? 1 : 2;
  }

  /** Returns the source of a call of a string's method. code-units.ts explains the longer form. */
  stringCall(text: string, method: string, args: string): string {
    return this.isSaved ? `${text}.${method}(${args})` : `String.prototype.${method}.call(${text},${args})`;
  }

  /** Adds a statement that the decoder runs at the start of each message. Ignores duplicates. */
  addPrologue(statement: string): void {
    if (!this.prologue.includes(statement)) this.prologue += statement;
  }

  /** Emits a call of {@link chargeMemory}. Nested codecs from other copies of Pipit call this method by its name. */
  charge(words: string | number): void {
    if (words !== 0) this.line(`${this.external(chargeMemory)}(${words});`);
  }

  /** Returns a string literal that is safe to embed in source text. */
  quote(text: string): string {
    return JSON.stringify(text).replace(/[\u2028\u2029<]/g, (c) => `\\u{${c.charCodeAt(0).toString(16)}}`);
  }

  /** Emits `header{…}` around the statements of `emit`, or nothing if there are none. */
  block(header: string, emit: () => void): void {
    const inner = this.capture(emit);
    if (inner !== "") this.line(`${header}{\n${inner}}`);
  }

  /** Whether a type is compiled to its own function: if it is recursive, or is a container that is used often enough. */
  #isFunction({ recursive, uses = 1, children, kind }: Node): boolean {
    return recursive === true || (uses >= this.#functionUses && children.length > 0 && kind !== "nullable");
  }

  /** Returns the output bytes that generated code reserves for a value. 0 if it calls a function that reserves them. */
  maxBytes(node: Node): number {
    return this.#isFunction(node) ? 0 : (node.genMaxBytes?.(this) ?? node.maxBytes);
  }

  /** Returns the source expression for the header bits of the value `v`, such as a null flag or an enum index. */
  headOf(node: Node, v: string): string {
    return node.headBits > 0 && node.genHead !== undefined ? node.genHead(this, v) : "0";
  }

  /** Emits code that writes the value `v`, except for the flag bits (`head`) that its container packs in a bitmap. */
  encode(node: Node, v: string, head: string): void {
    if (!this.#isFunction(node)) return node.genEncode(this, v, head);
    const call = `p=${this.#functionFor(node)}(${v},p,${head},d,S);`;
    this.line(this.textName === "S.t" ? call : `S.t=t;${call}t=S.t;`);
    this.reserve(0);
  }

  /** Emits code that decodes a value, given its already read flag bits (`head`). Returns the value's expression. */
  decode(node: Node, head: string): string {
    if (!this.#isFunction(node)) return node.genDecode(this, head);
    const x = this.bind(`${this.#functionFor(node)}(p,${head},d)`);
    this.line("p=P;");
    return x;
  }

  /** Emits code that writes a whole message or union payload: its flag bits, padded to whole bytes, then its data. */
  encodeWithHead(node: Node, v: string): void {
    const head = this.bind(this.headOf(node, v));
    for (let k = 0; k < node.headBits; k += 8) this.line(`B[p++]=${head}>>${k};`);
    this.encode(node, v, head);
  }

  /** Emits code that reads a whole message or union payload, with its flag bits. Returns the value's expression. */
  decodeWithHead(node: Node): string {
    const bytes: string[] = [];
    for (let k = 0; k < node.headBits; k += 8) bytes.push(`B[p++]<<${k}`);
    const head = this.bind(bytes.join("|") || "0");
    if (node.headBits > 0) this.line(`if(${head}>>${node.headBits})bad();`);
    return this.decode(node, head);
  }

  /** Returns the name of the generated function that encodes or decodes a type. Generates it on first use. */
  #functionFor(node: Node): string {
    const known = this.#functionNames.get(node);
    if (known !== undefined) return known;
    const name = this.newName();
    this.#functionNames.set(node, name);
    const { reserved, textName } = this;
    this.textName = "S.t";
    let result = "p";
    const body = this.capture(() => {
      if (node.recursive) this.line(`if(++d>${maxDepth})bad();`);
      if (this.#isEncoder) {
        this.reserved = node.genMaxBytes?.(this) ?? node.maxBytes;
        this.reserve(0);
        node.genEncode(this, "v", "h");
      } else {
        result = this.bind(node.genDecode(this, "h"));
        this.line("P=p;");
      }
    });
    this.reserved = reserved;
    this.textName = textName;
    this.functions.push(`function ${name}(${this.#isEncoder ? "v,p,h,d,S" : "p,h,d"}){\n${body}return ${result};}`);
    return name;
  }

  /** Emits the code that ensures `size` free output bytes, on top of the bytes that the enclosing code reserved. */
  reserve(size: string | number): void {
    const { reserved } = this;
    const total = size === 0 ? reserved : `(${size}+${reserved})`;
    if (total !== 0) this.line(`if(p+${total}>L)G(p,${total});`);
  }

  /** Emits the code that reloads the output buffer from the writer, after a call that may have replaced it. */
  reload(): void {
    this.line(`G(p,${this.reserved});`);
  }

  /**
   * The statement that writes the integer `v` as a varint.
   *
   * @param inline whether to also inline the three-byte case, for types whose values often need it
   */
  writeVarint(v: string, inline: boolean = false): string {
    const third = `if(${v}<2097152){B[p]=${v}|128;B[p+1]=${v}>>7|128;B[p+2]=${v}>>14;p+=3;}else `;
    const short = `if(${v}<128)B[p++]=${v};else if(${v}<16384){B[p]=${v}|128;B[p+1]=${v}>>7;p+=2;}else `;
    return `${short}${inline ? third : ""}p=${this.external(writeVarint)}(B,p,${v});`;
  }

  /** Emits the code that reads a varint, and returns the variable that holds it. */
  readVarint(): string {
    const n = this.newName();
    this.line(`let ${n}=B[p++];if(${n}>127){const b=B[p];if(b>0&&b<128){${n}+=(b<<7)-128;p++;}else{${n}=U(p-1);p=P;}}`);
    return n;
  }
}
