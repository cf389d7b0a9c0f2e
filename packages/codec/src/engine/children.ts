import { describeValue } from "../bytes/codec-error.ts";
import type { Def, Node } from "./node.ts";
import type { Schema } from "./schema.ts";

/** The declaration of a struct field. Only optional fields have `inner` and `makeDefault`. */
export interface OptionalDef extends Def {
  /** The declaration of the type that an optional field wraps. */
  readonly inner?: Def;
  /** Creates the default value, if the field has one. */
  readonly makeDefault: (() => unknown) | undefined;
  /** Whether the field comes from `implicit()`: its default is the zero value. */
  readonly implicit?: true;
}

// In this file, `what` names the function or member that received the codec, such as `array`, for error messages.

/**
 * The declaration of any codec or optional field.
 *
 * @param advice what to do instead of passing a Standard Schema
 * @throws TypeError if it is neither
 */
export function declarationOf(
  codec: unknown,
  what: string,
  advice = "check the whole value, with checked(codec, schema)",
): OptionalDef {
  const def = (codec as { readonly "~def"?: OptionalDef } | null | undefined)?.["~def"];
  if (def !== undefined) return def;
  const isStandard = (codec as { readonly "~standard"?: unknown } | null | undefined)?.["~standard"] !== undefined;
  const got = isStandard ? `a Standard Schema: ${advice}` : describeValue(codec);
  throw new TypeError(`${what} takes a codec, got ${got}`);
}

/** Returns the declaration of a struct field's codec, which may be optional. Throws for a `checked()` codec. */
export function fieldDef(codec: unknown, what: string): OptionalDef {
  const def = declarationOf(codec, what, "write the whole message in its library, such as z.object({ … })");
  if (def.checked) throw new TypeError(`${what} takes a codec, got a checked() codec: check the outer value instead`);
  return def;
}

/** Returns the declaration of a container's element codec. Throws for a `checked()` codec or an optional field. */
export function childDef(codec: unknown, what: string): Def {
  const def = fieldDef(codec, what);
  if (def.inner !== undefined)
    throw new TypeError(`${what} takes a codec, got an optional: only struct fields may be optional`);
  return def;
}

/**
 * Creates the declaration of a container with a fixed number of children.
 *
 * @param createNode creates the node. Its children are added afterwards, because they may refer to the container
 * @param schemaOf builds the schema's properties, other than `type`, from the children's schemas
 */
export function containerDef(
  kind: string,
  children: readonly Def[],
  createNode: (children: readonly Node[]) => Node,
  schemaOf: (children: readonly Schema[]) => object,
): Def {
  const def: Def = {
    kind,
    build(nodes) {
      const childNodes: Node[] = [];
      const node = nodes.register(def, createNode(childNodes));
      for (const child of children) childNodes.push(nodes.node(child));
      return node;
    },
    describe: (schemas) =>
      schemas.composite(def, kind, () => schemaOf(children.map((child) => child.describe(schemas)))),
  };
  return def;
}

/** The name of a struct field or union case, and a function that returns the declaration of its type. */
export type Member<D extends Def> = readonly [name: string, get: () => D];

/**
 * Lists the members of an object of codecs. Each getter is called once, on first use, because it may refer to a codec
 * that is still being declared.
 *
 * @throws TypeError if `object` is not an object, or is an array
 */
export function membersOf<D extends Def>(
  what: string,
  object: object,
  defOf: (member: unknown, name: string) => D,
): Member<D>[] {
  if (Object(object) !== object || Array.isArray(object)) throw new TypeError(`${what} takes an object of codecs`);
  const descriptors = Object.entries(Object.getOwnPropertyDescriptors(object)).filter(
    ([, { enumerable }]) => enumerable,
  );
  return descriptors.map(([name, { get, value }]) => {
    let def = get === undefined ? defOf(value, name) : undefined;
    return [name, () => (def ??= defOf((object as Record<string, unknown>)[name], name))];
  });
}
