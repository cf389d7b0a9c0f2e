/** The nodes in `roots` and all nodes that are reachable from them. The graph may have cycles. */
export function reachable<T>(roots: Iterable<T>, successorsOf: (node: T) => Iterable<T>): ReadonlySet<T> {
  const found = new Set(roots);
  // Iterating a Set also visits the entries that are added during the loop.
  for (const node of found) for (const next of successorsOf(node)) found.add(next);
  return found;
}
