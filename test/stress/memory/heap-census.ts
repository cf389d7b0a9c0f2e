import { json } from "node:stream/consumers";
import { getHeapSnapshot } from "node:v8";

interface HeapSnapshot {
  readonly snapshot: {
    readonly meta: { readonly node_fields: string[]; readonly node_types: [string[]]; readonly edge_types: [string[]] };
  };
  readonly nodes: readonly number[];
  /** Type, name and target of each reference, in the order of the nodes. */
  readonly edges: readonly number[];
  readonly strings: readonly string[];
}

/** Objects and bytes by type: a class, a plain object's first property as `{name}`, or V8's node type as `(code)`. */
type Totals = Map<string, { readonly count: number; readonly bytes: number }>;

/**
 * Takes a heap snapshot, which collects garbage first, and sums up its nodes by type. Returns JSON, since objects
 * would show up in the next snapshot.
 */
export async function heapCensus(): Promise<string> {
  const { snapshot, nodes, edges, strings } = (await json(getHeapSnapshot())) as HeapSnapshot;
  const { node_fields: fields, node_types: types, edge_types: edgeTypes } = snapshot.meta;
  const census: Totals = new Map();
  const read = (node: number, field: string): number => nodes[node + fields.indexOf(field)] as number;
  for (let node = 0, edge = 0; node < nodes.length; node += fields.length) {
    const type = types[0][read(node, "type")];
    let name = type === "object" ? (strings[read(node, "name")] as string) : `(${type})`;
    for (const end = edge + 3 * read(node, "edge_count"); edge < end; edge += 3) {
      if (name !== "Object" || edgeTypes[0][edges[edge] as number] !== "property") continue;
      const property = strings[edges[edge + 1] as number];
      if (property !== "__proto__") name = `{${property}}`;
    }
    const { count, bytes } = census.get(name) ?? { count: 0, bytes: 0 };
    census.set(name, { count: count + 1, bytes: bytes + read(node, "self_size") });
  }
  return JSON.stringify([...census]);
}

/** Lists how much each type has grown between two censuses, most bytes first. */
export function heapGrowth(first: string, second: string): { name: string; count: number; bytes: number }[] {
  const before: Totals = new Map(JSON.parse(first));
  const after: Totals = new Map(JSON.parse(second));
  return Array.from(after, ([name, { count, bytes }]) => ({
    name,
    count: count - (before.get(name)?.count ?? 0),
    bytes: bytes - (before.get(name)?.bytes ?? 0),
  })).sort((a, b) => b.bytes - a.bytes);
}
