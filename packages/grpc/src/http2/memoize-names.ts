/** Most results that one function keeps. Peers choose the names, so a full cache starts again. */
const maxNames = 100;

/** Caches the results of `compute` for header names, since most calls have the same few. `undefined` is not cached. */
export function memoizeNames<V>(compute: (name: string) => V): (name: string) => V {
  const known = new Map<string, V>();
  return (name) => {
    const cached = known.get(name);
    if (cached !== undefined) return cached;
    const value = compute(name);
    if (value === undefined) return value;
    if (known.size >= maxNames) known.clear();
    known.set(name, value);
    return value;
  };
}
