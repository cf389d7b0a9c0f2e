/**
 * A type has three forms: its declaration (`Def`), which users build; its schema, which is plain data; and its node
 * (`Node`), which encodes and decodes. Nodes are built from the declaration when a codec is first used.
 */
import type { Generator } from "./generator.ts";
import type { DenseList } from "../lists/dense-list.ts";
import type { Schema, SchemaBuilder } from "./schema.ts";
import type { DecodeState, EncodeState } from "./state.ts";
import type { Declaration } from "./types.ts";
import type { Writer } from "../bytes/writer.ts";

/** How a codec was declared. Its children are declarations too, and may be lazy. */
export interface Def extends Declaration {
  /** Whether it was built from an untrusted schema, received at run time. Such schemas are never compiled. */
  readonly foreign?: boolean;
  /** Whether it belongs to a `checked` codec. Those cannot be children, because their validators would not run. */
  readonly checked?: boolean;
  /** Builds the node. This may call getters and `lazy` functions. */
  build(nodes: NodeBuilder): Node;
  /** Builds the schema. */
  describe(schemas: SchemaBuilder): Schema;
}

/** Builds the nodes of all declarations below one root, one node for each. */
export interface NodeBuilder {
  /** Returns the node of a declaration, and builds it on first use. */
  node(def: Def): Node;
  /** Registers the node of `def` before its children are built, so that they can refer to it. Returns `node`. */
  register<N extends Node>(def: Def, node: N): N;
}

/**
 * Encodes and decodes one type of a schema. Each value has two parts: a *head* of a few bits, which its container packs
 * together with the heads of its other members, and a *body* of whole bytes (docs/codec-format.md, section 3).
 */
export interface Node {
  readonly kind: string;
  /** Width of the head. */
  readonly headBits: number;
  /** A lower bound for the size of the body. Children more than `depth` levels down count as 0. */
  minBytes(depth: number): number;
  /**
   * The bytes that the container must reserve for the body; it does so for all members at once. Lists, `bytes` and the
   * like reserve their own contents, so only their length prefix counts here.
   */
  maxBytes: number;
  /** Replaces `maxBytes` in generated code for nodes whose size depends on their children. */
  genMaxBytes?(g: Generator): number;
  /** The head of `value`. If a type has no body, this also checks the value. */
  headOf(out: EncodeState, value: unknown): number;
  /** Writes the body. */
  encode(out: EncodeState, value: unknown, head: number): void;
  /** Reads the body. */
  decode(from: DecodeState, head: number): unknown;
  /** The dense encoding for lists of this type, unless `array` selects one by `kind`. */
  readonly denseList?: DenseList | undefined;
  /** The encoding of a value that is the whole message, if different: `any` is then plain CBOR without a length. */
  readonly wholeMessage?: {
    encode(writer: Writer, value: unknown): void;
    decode(from: DecodeState): unknown;
  };
  /** Returns what `value` decodes to, for types that encode distinct values identically. Other types pass through. */
  readonly sent?: ((value: unknown) => unknown) | undefined;
  /** Whether distinct values may all decode to the reader's fallback. Sets and Maps then deduplicate them. */
  readonly mayMerge?: boolean | undefined;
  readonly children: readonly Node[];
  /** Copies the node with other children, which may be filled in later. Absent on structs, which match by name. */
  withChildren?(children: readonly Node[]): Node;
  /** Whether the node contains itself. Recursive nodes track their depth, and compile to functions. */
  recursive?: boolean;
  /** The number of references to this node in the schema. */
  uses?: number;
  /** Emits the code that computes the head of `v`, and returns the expression for it. */
  genHead?(g: Generator, v: string): string;
  /** Emits the code that writes the body of `v`. */
  genEncode(g: Generator, v: string, head: string): void;
  /** Emits the code that reads the body, and returns the expression for the value. */
  genDecode(g: Generator, head: string): string;
}

/** The levels of children that {@link minElementBits} counts. Ignoring deeper levels still gives a lower bound. */
const minBytesDepth = 4;

/** The minimum bits of an element with one value per node. If 0, the message size does not bound the element count. */
export function minElementBits(nodes: readonly Node[]): number {
  let bits = 0;
  for (const node of nodes) bits += node.headBits + 8 * node.minBytes(minBytesDepth);
  return bits;
}
