/**
 * Keeps generated functions short. The memory of V8's optimizer grows with the square of a function's length: 40 MiB for
 * one that encodes 120 strings, and over a GiB for 800. That memory is beside the heap, where no limit counts it.
 */
import type { Source } from "./source.ts";

/**
 * The most members that one generated function reads or writes. A codec with a wider struct or tuple is interpreted.
 * V8 would also make a hash table of a wider object literal, which takes nine times the memory that is charged for it.
 */
export const maxMembersPerFunction = 127;

/** A store costs the optimizer much more if objects differ: over 300 MiB for rows with random subsets of 60 fields. */
const maxStoresPerFunction = 20;

/** A field that generated code adds to a decoded object. */
export interface FieldStore {
  /** The expression that says whether the field is present. Empty if it always is. */
  readonly condition: string;
  readonly value: string;
  /** Returns the statement that sets the field. */
  statement(object: string, value: string): string;
}

/** Emits code that adds fields to `object`, in their order. Many stores are divided among functions of their own. */
export function genStores(source: Source, object: string, stores: readonly FieldStore[]): void {
  if (stores.length <= maxStoresPerFunction) return genInlineStores(source, object, stores);
  for (let start = 0; start < stores.length; start += maxStoresPerFunction) {
    const part = stores.slice(start, start + maxStoresPerFunction);
    const name = source.newName();
    const inner = part.map((store, i) => ({ ...store, condition: `c${i}`, value: `v${i}` }));
    const body = source.capture(() => genInlineStores(source, "o", inner));
    source.functions.push(`function ${name}(o,${argumentsOf(inner)}){${body}}`);
    source.line(`${name}(${object},${argumentsOf(part)});`);
  }
}

/** Emits code that adds fields to `object`, all in the current function. */
export function genInlineStores(source: Source, object: string, stores: readonly FieldStore[]): void {
  for (const { condition, value, statement } of stores)
    source.line(`${condition === "" ? "" : `if(${condition})`}${statement(object, value)}`);
}

function argumentsOf(stores: readonly FieldStore[]): string {
  return stores.map(({ condition, value }) => `${condition || 1},${value}`).join();
}
