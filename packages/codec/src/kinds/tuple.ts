import { childDef, containerDef } from "../engine/children.ts";
import { makeCodec } from "../engine/codec.ts";
import { expected } from "../bytes/fault.ts";
import { genEncodeMembers, genTupleDecode } from "../engine/generator-members.ts";
import { type Field, fieldOf, membersNode } from "../engine/members.ts";
import type { Node } from "../engine/node.ts";
import type { AnyCodec, CodecOf, Infer, InferInput } from "../engine/types.ts";

/** The decoded (`output`) and encodable (`input`) types of a tuple whose elements use the codecs `C`. */
export interface TupleTypes<C extends readonly unknown[]> {
  readonly output: { -readonly [K in keyof C]: Infer<C[K]> };
  readonly input: { readonly [K in keyof C]: InferInput<C[K]> };
}

/** A codec for arrays of a fixed length, with a type for each index. */
export interface TupleCodec<C extends readonly unknown[]> extends CodecOf<TupleTypes<C>> {}

/** Arrays of a fixed length, with a type for each index. */
export function tuple<const C extends readonly AnyCodec[]>(codecs: C): TupleCodec<C> {
  const children = codecs.map((codec) => childDef(codec, "tuple"));
  return makeCodec<TupleCodec<C>>(containerDef("tuple", children, tupleNode, (schemas) => ({ of: schemas })));
}

function tupleNode(children: readonly Node[]): Node {
  const fields = (): Field[] => children.map((node, i) => fieldOf(String(i), `[${i}]`, node));
  const check = (value: unknown): void => {
    if (!Array.isArray(value) || value.length !== children.length) expected(`array of ${children.length}`, value);
  };
  return {
    ...membersNode(fields, check, () => () => []),
    kind: "tuple",
    children,
    withChildren: tupleNode,
    genEncode(g, v) {
      g.line(`if(!Array.isArray(${v})||${v}.length!==${children.length})bad();`);
      genEncodeMembers(
        g,
        fields(),
        children.map((_, i) => g.bind(`${v}[${i}]`)),
      );
    },
    genDecode: (g) => genTupleDecode(g, fields()),
  };
}
