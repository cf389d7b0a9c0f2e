// Tested in value-digest.test.ts.

export interface LabeledKey {
  readonly key: string;
  /** The key's JSON text, and a colon. */
  readonly label: string;
}

/** A list of keys, and the result of sorting it. */
interface SortedKeyList {
  readonly keys: readonly string[];
  readonly sorted: readonly LabeledKey[];
}

// Callers choose the keys, so the cache is bounded.
const maxFirstKeys = 128;
const maxShapesPerFirstKey = 8;
const maxShapeLength = 512;
const maxShapeKeys = 48;

/** The recently sorted lists of keys, by their first key. Most objects of a request have the keys of an earlier one. */
const shapes = /* @__PURE__ */ new Map<string | undefined, SortedKeyList[]>();

/** Sorts an object's keys by their JSON text. The caller must not change `keys` afterwards. */
export function sortedKeys(keys: readonly string[]): readonly LabeledKey[] {
  const similar = shapes.get(keys[0]);
  if (similar !== undefined) for (const shape of similar) if (isSameList(shape.keys, keys)) return shape.sorted;
  const sorted = keys.map(withLabel).sort((a, b) => (a.label < b.label ? -1 : 1));
  if (keys.length > maxShapeKeys || sorted.reduce((sum, { label }) => sum + label.length, 0) > maxShapeLength)
    return sorted;
  if (similar === undefined) {
    if (shapes.size >= maxFirstKeys) shapes.clear();
    shapes.set(keys[0], [{ keys, sorted }]);
  } else if (similar.push({ keys, sorted }) > maxShapesPerFirstKey) similar.shift();
  return sorted;
}

function withLabel(key: string): LabeledKey {
  return { key, label: `${JSON.stringify(key)}:` };
}

function isSameList(a: readonly string[], b: readonly string[]): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}
