// `#stored-reader` under the `pipit-json-server` export condition.

/** Always throws. */
export function decodeByName(): never {
  throw new Error("the pipit-json-server condition omits the reader of other schemas");
}

/** Always false, since no other schema can be read. */
export function readsAlike(): boolean {
  return false;
}
