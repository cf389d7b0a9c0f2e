import { boxedWords, chargeMemory } from "../bytes/decoded-size.ts";
import { childDef } from "../engine/children.ts";
import { makeCodec } from "../engine/codec.ts";
import { checkAbsent, fail } from "../bytes/fault.ts";
import type { Def, Node } from "../engine/node.ts";
import type { AnyCodec, CodecOf, Infer, InferInput } from "../engine/types.ts";

/** The decoded (`output`) and encodable (`input`) types of the codec `C`, each with `null` added. */
export interface NullableTypes<C> {
  readonly output: Infer<C> | null;
  readonly input: InferInput<C> | null;
}

/** A codec whose values may be `null`. */
export interface NullableCodec<C> extends CodecOf<NullableTypes<C>> {}

/** A value that may be `null`. Takes one extra bit. */
export function nullable<C extends AnyCodec>(codec: C): NullableCodec<C> {
  const child = childDef(codec, "nullable");
  if (child.kind === "nullable") throw new TypeError("nullable takes a codec, got a nullable: null would be ambiguous");
  const def: Def = {
    kind: "nullable",
    build(nodes) {
      const children: Node[] = [];
      const node = nodes.register(def, nullableNode(children));
      children.push(nodes.node(child));
      // A `lazy` child may resolve to a nullable.
      if (children[0]?.kind === "nullable") fail("schema", "nullable of a nullable: null would be ambiguous");
      return node;
    },
    describe: (schemas) => schemas.composite(def, "nullable", () => ({ of: child.describe(schemas) })),
  };
  return makeCodec<NullableCodec<C>>(def);
}

/** Creates the encoder/decoder of a nullable type. `children` receives the wrapped type once that is built. */
function nullableNode(children: readonly Node[]): Node {
  const child = (): Node => children[0] as Node;
  let words: number | undefined;
  return {
    kind: "nullable",
    children,
    withChildren: nullableNode,
    // A getter, because the child is built after this node.
    get headBits() {
      return 1 + child().headBits;
    },
    get sent() {
      return child().sent;
    },
    get mayMerge() {
      return child().mayMerge;
    },
    maxBytes: 0,
    genMaxBytes: (g) => g.maxBytes(child()),
    minBytes: () => 0,
    headOf(out, value) {
      if (value === null) return 0;
      return 1 | (child().headOf(out, value) << 1);
    },
    encode(out, value, head) {
      if ((head & 1) === 1) child().encode(out, value, head >> 1);
    },
    decode(from, head) {
      if ((head & 1) === 1) {
        chargeMemory((words ??= boxedWords(child().kind)));
        return child().decode(from, head >> 1);
      }
      checkAbsent(head);
      return null;
    },
    genHead(g, v) {
      if (child().headBits === 0) return `(${v}===null?0:1)`;
      const head = g.newName();
      g.line(`let ${head}=0;`);
      g.block(`if(${v}!==null)`, () => g.line(`${head}=1|${g.headOf(child(), v)}<<1;`));
      return head;
    },
    genEncode(g, v, head) {
      g.block(`if(${v}!==null)`, () => g.encode(child(), v, child().headBits > 0 ? `(${head}>>1)` : "0"));
    },
    genDecode(g, head) {
      const x = g.newName();
      const h = g.bind(head);
      g.line(`let ${x}=null;`);
      g.block(`if(${h}&1)`, () => {
        g.charge(boxedWords(child().kind));
        g.line(`${x}=${g.decode(child(), child().headBits > 0 ? `(${h}>>1)` : "0")};`);
      });
      if (child().headBits > 0) g.line(`else if(${h})bad();`);
      return x;
    },
  };
}
