/** A `Map` or a `WeakMap`. */
interface AnyMap<K, V> {
  get(key: K): V | undefined;
  set(key: K, value: V): unknown;
}

/** Returns the value of `key`. If the map has none, first stores the result of `create`. */
export function getOrInsert<K, V>(map: AnyMap<K, V>, key: K, create: () => NoInfer<V>): V {
  let value = map.get(key);
  if (value === undefined) map.set(key, (value = create()));
  return value;
}
