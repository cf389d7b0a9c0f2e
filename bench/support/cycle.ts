/** Returns a function that returns the items one after another, and then starts again. */
export function cycle<T>(items: readonly T[]): () => T {
  let index = -1;
  return () => items[(index = (index + 1) % items.length)] as T;
}
