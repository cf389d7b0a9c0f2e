/** Saved code reads an `int64String` as any string, so its results are checked after decoding. */
import { getOwn } from "../support/own-properties.ts";
import type { Field } from "./members.ts";
import type { Node } from "./node.ts";

type Properties = Record<string, unknown>;

/** Whether each `int64String` in a decoded value is as the interpreter would decode it. May also throw if not. */
type DecimalCheck = (value: unknown) => boolean;

/** The parts of the nodes of structs and unions that matter here. The engine does not import the kinds. */
interface CompositeNode extends Node {
  readonly fields: readonly Field[];
  readonly tags: readonly string[];
}

/** Returns the check for the values of `root`, whose types are `nodes`. Undefined if it has no `int64String`. */
export function decimalCheckOf(root: Node, nodes: ReadonlySet<Node>): DecimalCheck | undefined {
  const affected = new Set([...nodes].filter(({ isCheckedLater }) => isCheckedLater));
  for (const child of affected) for (const node of nodes) if (node.children.includes(child)) affected.add(node);
  const checks = new Map<Node | undefined, DecimalCheck>();
  const checkOf = (node: Node | undefined): DecimalCheck => {
    if (node === undefined || !affected.has(node)) return () => true;
    // A recursive type refers to its check before that exists.
    return checks.get(node) ?? ((value) => (checks.get(node) as DecimalCheck)(value));
  };
  for (const node of affected) checks.set(node, createCheck(node as CompositeNode, affected, checkOf));
  return checks.get(root);
}

function createCheck(
  { kind, children, received, fields, tags }: CompositeNode,
  affected: ReadonlySet<Node>,
  checkOf: (node: Node | undefined) => DecimalCheck,
): DecimalCheck {
  const [first, second] = [checkOf(children[0]), checkOf(children[1])];
  switch (kind) {
    case "string":
      return (value) => received?.(value) === value;
    case "struct": {
      const checked = fields.flatMap((field) =>
        affected.has(field.node) ? { ...field, check: checkOf(field.node) } : [],
      );
      return (value) =>
        checked.every(({ name, inherited, check }) => {
          const item = inherited ? getOwn(value as Properties, name) : (value as Properties)[name];
          return item === undefined || check(item);
        });
    }
    case "union": {
      const cases = new Map<unknown, DecimalCheck>(tags.map((tag, i) => [tag, checkOf(children[i])]));
      return (value) => cases.get((value as Properties)["type"])?.((value as Properties)["value"]) === true;
    }
    case "tuple": {
      const items = children.map(checkOf);
      return (value) => items.every((check, i) => check((value as unknown[])[i]));
    }
    case "nullable":
      return (value) => value === null || first(value);
    case "array":
      return (value) => (value as unknown[]).every(first);
    case "set":
      return (value) => [...(value as Set<unknown>)].every(first);
    case "map":
      return (value) => [...(value as Map<unknown, unknown>)].every(([key, item]) => first(key) && second(item));
    case "record":
      return (value) => Object.values(value as Properties).every(second);
    default:
      return () => false;
  }
}
