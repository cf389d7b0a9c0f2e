/** Schema resolution for each kind of type: decodes data that was written with another version of the schema. */
import { quotedNames } from "../engine/choices.ts";
import { copyDefault } from "../defaults/copy-default.ts";
import type { EnumerationNode } from "../kinds/enumeration.ts";
import type { Node } from "../engine/node.ts";
import type { Resolution } from "./resolve.ts";
import { resolveStruct } from "./resolve-struct.ts";
import type { StructNode } from "../kinds/struct.ts";
import type { TypedArrayNode } from "../kinds/typed-array.ts";
import type { UnionNode } from "../kinds/union.ts";

/** Builds the decoder from a writer's type to a reader's type of the same kind, such as two versions of a struct. */
export function resolveByKind(writer: Node, reader: Node, resolution: Resolution, path: string): Node {
  switch (reader.kind) {
    case "struct":
      return resolveStruct(writer as StructNode, reader as StructNode, resolution, path);
    case "union":
      return resolveUnion(writer as UnionNode, reader as UnionNode, resolution, path);
    case "enumeration":
      return resolveEnumeration(writer as EnumerationNode, reader as EnumerationNode, resolution, path);
    case "typedArray":
      return resolveTypedArray(writer as TypedArrayNode, reader as TypedArrayNode, resolution, path);
  }
  return reader.children.length === 0 && writer.children.length === 0
    ? reader
    : resolveChildren(writer, reader, resolution, path);
}

/** The path segments of a container's children in a reported difference. Tuples use the index. */
const childSegments: Readonly<Record<string, readonly string[]>> = {
  array: ["[]"],
  set: ["[]"],
  map: ["{key}", "{}"],
  record: ["", "{}"],
  nullable: [""],
};

/** Builds the decoder between two versions of an array, map or other container whose children match by position. */
function resolveChildren(writer: Node, reader: Node, resolution: Resolution, path: string): Node {
  const { kind } = reader;
  if (writer.children.length !== reader.children.length) {
    return resolution.problem(
      path,
      `writer has a tuple of ${writer.children.length}, reader wants one of ${reader.children.length}`,
    );
  }
  const children: Node[] = [];
  const node = resolution.register(writer, reader, withChildren(writer, children));
  for (const [i, child] of writer.children.entries()) {
    children.push(resolution.resolve(child, reader.children[i] as Node, path + (childSegments[kind]?.[i] ?? `[${i}]`)));
  }
  return node;
}

function resolveTypedArray(writer: TypedArrayNode, reader: TypedArrayNode, resolution: Resolution, path: string): Node {
  return writer.name === reader.name
    ? reader
    : resolution.problem(path, `writer has ${writer.name}, reader wants ${reader.name}`);
}

/** Reports enumeration values or union tags that only the writer has. They are incompatible without a fallback. */
function noteUnknownChoices(
  writer: readonly string[],
  reader: { has(choice: string): boolean },
  fallback: string | undefined,
  resolution: Resolution,
  path: string,
): void {
  const unknown = writer.filter((choice) => !reader.has(choice));
  if (unknown.length === 0) return;
  if (fallback !== undefined)
    resolution.note(path, `writer's ${quotedNames(unknown)} is read as ${JSON.stringify(fallback)}`);
  else {
    resolution.problem(
      path,
      `writer may send ${quotedNames(unknown)}, which the reader does not have and has no fallback for`,
    );
  }
}

function resolveEnumeration(
  writer: EnumerationNode,
  { values, fallback }: EnumerationNode,
  resolution: Resolution,
  path: string,
): Node {
  const known = new Set(values);
  noteUnknownChoices(writer.values, known, fallback, resolution, path);
  return {
    ...writer,
    mayMerge: !writer.values.every((value) => known.has(value)),
    decode(from, head) {
      const value = writer.decode(from, head) as string;
      return known.has(value) ? value : fallback;
    },
  };
}

function resolveUnion(writer: UnionNode, reader: UnionNode, resolution: Resolution, path: string): Node {
  const { tags, fallback, children } = reader;
  const indexes = new Map(tags.map((tag, i) => [tag, i]));
  noteUnknownChoices(writer.tags, indexes, fallback?.type, resolution, path);
  const payloads: Node[] = [];
  const node = resolution.register(writer, reader, withChildren(writer, payloads));
  const { decode } = node;
  node.decode = (from, head) => {
    const value = decode(from, head);
    return indexes.has(writer.tags[head] as string) ? value : { ...fallback, value: copyDefault(fallback?.value) };
  };
  for (const [i, payload] of writer.children.entries()) {
    const tag = writer.tags[i] as string;
    const index = indexes.get(tag);
    // A case that only the writer has is decoded by its own node, and then replaced by the fallback.
    payloads.push(
      index === undefined
        ? payload
        : resolution.resolve(payload, children[index] as Node, `${path}(${tag.slice(0, 40)})`),
    );
  }
  return node;
}

/** Copies a container type's encoder/decoder with other child types, which may be added later. */
function withChildren(node: Node, children: readonly Node[]): Node {
  return (node.withChildren as NonNullable<Node["withChildren"]>)(children);
}
