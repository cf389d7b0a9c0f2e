/** Finds a value that the validators of two versions would both transform. Tested in test/migrated.test.ts. */
import { classNameOf, fieldSegment } from "../bytes/codec-error.ts";
import { getOwn } from "../support/own-properties.ts";

/** A record before and after its validators. */
export interface Validation {
  readonly input: unknown;
  readonly output: unknown;
}

/** A part that a validator has replaced by another of the same type, so that its output can pass for an input. */
interface Change {
  readonly path: string;
  readonly from: unknown;
  readonly to: unknown;
}

/**
 * Returns the path of a value that `first` has produced, and that `second` changes again. A value that the conversion
 * has moved is recognized too, unless it is also an input of `first`, as after a conversion that undoes the transform.
 */
export function repeatedTransform(first: Validation, second: Validation): string | undefined {
  const changes = [...changesIn(first.input, first.output, "$")];
  if (changes.length === 0) return undefined;
  const outputAt = new Map(changes.map(({ path, to }) => [path, to]));
  const outputs = new Set(changes.map(({ to }) => to));
  const inputs = new Set(changes.map(({ from }) => from));
  for (const { path, from } of changesIn(second.input, second.output, "$")) {
    if (outputAt.get(path) === from || (outputs.has(from) && !inputs.has(from))) return path;
  }
  return undefined;
}

/** Lists the changes. A field that a validator only adds or only strips is none. */
function* changesIn(input: unknown, output: unknown, path: string): Iterable<Change> {
  const type = classNameOf(input);
  if (input === output || input === undefined || input === null || type !== classNameOf(output)) return;
  if (Array.isArray(input) || type === "Set" || type === "Map") {
    const [items, results] = [[...(input as Iterable<unknown>)], [...(output as Iterable<unknown>)]];
    yield* changeOf(`${items.length} items`, `${results.length} items`, path);
    for (const [i, item] of items.entries()) yield* changesIn(item, results[i], `${path}[${i}]`);
  } else if (type === "Object") {
    yield* fieldChanges(input as Fields, output as Fields, path);
  } else {
    yield* changeOf(comparable(input), comparable(output), path);
  }
}

type Fields = Record<string, unknown>;

function* fieldChanges(input: Fields, output: Fields, path: string): Iterable<Change> {
  const lost = Object.keys(input).filter((key) => !Object.hasOwn(output, key));
  const gained = Object.keys(output).filter((key) => !Object.hasOwn(input, key));
  // A transform may rewrite the keys of a record.
  if (lost.length > 0 && gained.length > 0) yield* changeOf(JSON.stringify(lost), JSON.stringify(gained), path);
  for (const [key, value] of Object.entries(input))
    yield* changesIn(value, getOwn(output, key), path + fieldSegment(key));
}

function changeOf(from: unknown, to: unknown, path: string): Change[] {
  return Object.is(from, to) ? [] : [{ path, from, to }];
}

/** Turns a date or a typed array into text, which compares by value. */
function comparable(value: unknown): unknown {
  if (ArrayBuffer.isView(value)) return `[${(value as Uint8Array).join()}]`;
  return classNameOf(value) === "Date" ? `date ${(value as Date).getTime()}` : value;
}
