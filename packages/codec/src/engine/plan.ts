import { fail } from "../bytes/fault.ts";
import type { Def, Node, NodeBuilder } from "./node.ts";
import { enterValue } from "./state.ts";
import type { Declaration } from "./types.ts";

/** The maximum nesting depth of types in a codec's declaration. A recursive reference does not add a level. */
const maxDeclarationDepth = 200;

/** A schema prepared for the interpreter and the compiler. */
export interface Plan {
  /** The encoder and decoder of the schema's root type. */
  readonly node: Node;
  /** Whether the schema contains a string type. If so, messages end with sections that hold the strings' contents. */
  readonly hasText: boolean;
  /** Whether any part of the schema is untrusted (received at run time). */
  readonly foreign?: boolean;
  /** Speed hint for the interpreter: whether the last message had non-Latin-1 text, as the next then may too. */
  wide?: boolean;
}

/** Prepares a codec for use: builds an encoder/decoder (`Node`) for each of its types, and marks recursive types. */
export function planOf(root: Declaration): Plan {
  const built = new Map<Def, Node>();
  /** The types whose children are still being built. A reference to such a type means that it is recursive. */
  const unfinished = new Set<Node>();
  let hasText = false;
  let foreign = false;
  let depth = 0;
  const nodes: NodeBuilder = {
    node(def) {
      const known = built.get(def);
      if (known !== undefined) {
        if (unfinished.has(known)) known.recursive = true;
        known.uses = (known.uses ?? 1) + 1;
        return known;
      }
      if (depth >= maxDeclarationDepth) fail("schema", `schema nested deeper than ${maxDeclarationDepth}`);
      foreign ||= def.foreign === true;
      depth++;
      const node = def.build(nodes);
      depth--;
      if (node.kind === "string") hasText = true;
      if (built.get(def) === node) unfinished.delete(node);
      return node;
    },
    register(def, node) {
      built.set(def, node);
      unfinished.add(node);
      return node;
    },
  };
  const node = nodes.node(root as Def);
  for (const each of built.values()) if (each.recursive) limitDepth(each);
  return { node, hasText, foreign };
}

/** Returns each type of a schema once. */
export function nodesOf(root: Node): ReadonlySet<Node> {
  const nodes = new Set([root]);
  for (const { children } of nodes) for (const child of children) nodes.add(child);
  return nodes;
}

/** Wraps `encode` and `decode` of a recursive type so that they track nesting depth and enforce the depth limit. */
export function limitDepth(node: Node): void {
  const { encode, decode } = node;
  node.encode = (out, value, head) => {
    enterValue(out.ancestors, value);
    encode(out, value, head);
    out.ancestors.pop();
  };
  node.decode = (from, head) => {
    from.enter();
    const value = decode(from, head);
    from.depth--;
    return value;
  };
}
