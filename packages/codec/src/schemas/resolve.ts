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

/** The maximum number of writer and reader node pairs that one resolution compares. */
const maxPairs = 16_384;
/** The maximum nesting depth of node pairs, low enough for any stack. */
const maxLevels = 1024;
/** The maximum number of reported problems, and of notes. */
const maxProblems = 100;

/** The context passed to the resolver of each kind of type. */
export interface Resolution {
  /** The node that reads values of `writer` and returns values of `reader`. */
  resolve(writer: Node, reader: Node, path: string): Node;
  /** Registers the node for a pair before its children are resolved, so that they can refer to it. Returns `node`. */
  register(writer: Node, reader: Node, node: Node): Node;
  /** Reports an incompatible difference. Returns a placeholder node, which is never used. */
  problem(path: string, text: string): Node;
  /** Reports a difference that the reader can handle. */
  note(path: string, text: string): void;
}

/** Result of {@link resolve}. */
export interface Resolved {
  /** Reads the writer's bytes, if there are no problems. */
  readonly node: Node;
  /** Differences that make the versions incompatible. */
  readonly problems: readonly string[];
  /** Differences that the reader can handle. */
  readonly notes: readonly string[];
}

/** Builds the node that decodes the writer's bytes into the reader's values. */
export function resolve(writer: Node, reader: Node): Resolved {
  /** Nodes by the writer's and the reader's node. */
  const resolved = new Map<Node, Map<Node, Node>>();
  /** Nodes that are registered while their children are being resolved. */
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
