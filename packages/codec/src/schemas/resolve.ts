/**
 * Schema resolution, as in Avro: decoding values that were written with another version of the schema. Fields are
 * matched by name and numbers are widened; other differences are reported before any value is read. The result is a
 * tree of nodes that is never compiled (docs/decisions/0008-interpreted-readers.md).
 */
import { CodecError } from "../bytes/codec-error.ts";
import type { Node } from "../engine/node.ts";
import { limitDepth } from "../engine/plan.ts";
import { resolveByKind } from "./resolve-kinds.ts";
import { widened, widens } from "./widen.ts";

/** The maximum number of type pairs that are compared when a writer's schema is matched with a reader's. */
const maxPairs = 16_384;
/** The maximum nesting depth when a writer's schema is matched with a reader's. Low enough for any call stack. */
const maxLevels = 1024;
/** The maximum number of incompatible schema differences that are reported, and likewise of compatible differences. */
const maxProblems = 100;

/** The state of matching a writer's schema with a reader's: resolves nested types, and collects the differences. */
export interface Resolution {
  /** Returns a decoder that reads bytes of the type `writer` and returns values of the type `reader`. */
  resolve(writer: Node, reader: Node, path: string): Node;
  /** Caches `node` as the decoder from `writer` to `reader` before its children exist, for recursion. Returns it. */
  register(writer: Node, reader: Node, node: Node): Node;
  /** Reports an incompatible difference between the schemas. Returns a placeholder decoder, which is never run. */
  problem(path: string, text: string): Node;
  /** Records a compatible difference between the writer's schema and the reader's, such as an ignored field. */
  note(path: string, text: string): void;
}

/** The result of matching a writer's schema with a reader's: a decoder, and the differences between the schemas. */
export interface Resolved {
  /** The decoder from the writer's bytes to the reader's values. Usable only if `problems` is empty. */
  readonly node: Node;
  /** Differences that make the versions incompatible. */
  readonly problems: readonly string[];
  /** Descriptions of the compatible differences between the writer's schema and the reader's. */
  readonly notes: readonly string[];
}

/** Matches two versions of a schema, and builds the decoder from the writer's bytes to the reader's values. */
export function resolve(writer: Node, reader: Node): Resolved {
  /** The decoders built so far, keyed by the writer's type and then by the reader's type. */
  const resolved = new Map<Node, Map<Node, Node>>();
  /** The decoders whose children are still being resolved. A reference to such a decoder means recursion. */
  const unfinished = new Set<Node>();
  const problems: string[] = [];
  const notes: string[] = [];
  let pairCount = 0;
  let level = 0;
  const add = (list: string[], path: string, text: string): void => {
    if (list.length < maxProblems) list.push(`${path === "" ? "value" : path}: ${text}`);
  };
  const resolution: Resolution = {
    // One function, because nested types recurse through here and more frames would use more stack.
    resolve(written, wanted, path) {
      const known = resolved.get(written)?.get(wanted);
      if (known !== undefined) {
        if (unfinished.has(known)) known.recursive = true;
        return known;
      }
      if (++pairCount > maxPairs || level > maxLevels) {
        throw new CodecError(
          "limit",
          `resolving these schemas takes more than ${maxPairs} steps or ${maxLevels} levels`,
        );
      }
      if (widens(written.kind, wanted.kind)) {
        this.note(path, `writer's ${written.kind} is widened to ${wanted.kind}`);
        return widened(written, wanted);
      }
      if (wanted.kind === "nullable" && written.kind !== "nullable")
        return this.resolve(written, wanted.children[0] as Node, path);
      if (written.kind === "nullable" && wanted.kind !== "nullable")
        return this.problem(path, `writer may send null, reader wants ${wanted.kind}`);
      if (written.kind !== wanted.kind)
        return this.problem(path, `writer has ${written.kind}, reader wants ${wanted.kind}`);
      level++;
      const node = resolveByKind(written, wanted, this, path);
      level--;
      unfinished.delete(node);
      return node;
    },
    register(written, wanted, node) {
      let byReader = resolved.get(written);
      if (byReader === undefined) resolved.set(written, (byReader = new Map()));
      byReader.set(wanted, node);
      unfinished.add(node);
      return node;
    },
    problem(path, text) {
      add(problems, path, text);
      return reader;
    },
    note: (path, text) => add(notes, path, text),
  };
  const node = resolution.resolve(writer, reader, "");
  for (const byReader of resolved.values()) for (const each of byReader.values()) if (each.recursive) limitDepth(each);
  return { node, problems, notes };
}
