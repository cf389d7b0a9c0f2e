import { contentOf, type Fields, isObject, isPlainObject, isSameValue } from "./same-value.ts";
import { isSentAsFields, type Part, readAll, TrackedMessage, without } from "./tracked-message.ts";

/** Simulates the receiver of a message. Both functions throw if the message is invalid. */
export interface Receiver {
  /** Encodes and decodes a message. Returns a new copy each time. */
  receive(message: unknown): unknown;
  /** Returns the schema's output. */
  validate(received: unknown): unknown;
}

/** Trial validations always allowed in a search for removable fields. Small messages get more (`searchValues`). */
const searchTrials = 32;
const searchValues = 32_768;

/**
 * Removes the fields of a message that make no difference to its validated result. The schema's output cannot be sent
 * instead, since the receiver would transform it a second time. Does not change `message`.
 *
 * @throws what the receiver throws for `message`
 */
export function stripFields(message: unknown, receiver: Receiver): unknown {
  const accept = (value: unknown): unknown => receiver.validate(receiver.receive(value));
  const output = accept(message);
  if (!isObject(message) || isSameValue(message, output)) return message;
  // Most schemas only omit fields, and then their output shows which.
  const projected = project(message, output);
  try {
    if (isSameValue(projected, output) && isSameValue(accept(projected), output)) return projected;
  } catch {
    // The schema or the format requires one of the omitted fields.
  }
  return searchFields(message, output, receiver);
}

/** Copies `sent` with only the keys that the schema's `output` also has, in arrays and objects at any depth. */
function project(sent: unknown, output: unknown): unknown {
  if (Array.isArray(sent) && Array.isArray(output)) return sent.map((item, i) => project(item, output[i]));
  if (!isPlainObject(output) || !isSentAsFields(sent)) return sent;
  const keys = Object.keys(output).filter((key) => Object.hasOwn(sent, key));
  return Object.fromEntries(keys.map((key) => [key, project(sent[key], output[key])]));
}

/**
 * Returns the message without the fields that do not affect its validated output. A field that the validator never
 * reads cannot matter. A field that it reads but omits may have been renamed, or only probed by a union member: trial
 * validations decide. Their number is bounded, so the cost is linear in the message size; undecided fields are kept.
 */
function searchFields(message: unknown, output: unknown, receiver: Receiver): unknown {
  const accept = (value: unknown): unknown => receiver.validate(receiver.receive(value));
  const tracked = new TrackedMessage(message, receiver.receive(message));
  const candidates = new Candidates(trackReads(tracked, receiver));
  candidates.add(tracked.root, output);

  const dropped = new Set<Part>();
  let stripped: unknown = message;
  const search = (groups: Groups, isHarmless: (result: unknown) => boolean): void => {
    bisect([...groups.values()], Math.max(searchTrials, searchValues / tracked.size), (parts) => {
      for (const part of parts) dropped.add(part);
      try {
        const trial = without(tracked.root, dropped);
        if (isHarmless(accept(trial))) {
          stripped = trial;
          return true;
        }
      } catch {
        // The schema or the format requires one of these fields.
      }
      for (const part of parts) dropped.delete(part);
      return false;
    });
  };
  const { missing: defaults } = tracked;
  const isSameResult = (result: unknown): boolean =>
    isSameValue(output, result) ||
    // The rerun comes after the trial, so a clock that ticked before the trial also shows in the rerun.
    (defaults.size > 0 && isSameValue(output, result, { value: accept(message), defaults }));
  search(candidates.unread, () => true);
  search(candidates.omitted, isSameResult);
  search(candidates.moved, isSameResult);
  return stripped;
}

/** Validates the tracked message. Returns a function that says whether a field may have influenced the result. */
function trackReads({ root }: TrackedMessage, receiver: Receiver): IsRead {
  try {
    const hasOpaque = readAll(receiver.validate(root.view));
    // An opaque value may hold an object that the validator did not look into.
    return ({ read }, key) => read === undefined || read.has(key) || (hasOpaque && read.size === 0);
  } catch {
    // The validator cannot work with proxies, as `structuredClone` cannot.
    return () => true;
  }
}

type IsRead = (object: Part, key: string) => boolean;

/** Message fields whose removal is tested together, such as the same column of all rows. */
type Groups = Map<string, Part[]>;

/** The fields of a message that its schema may strip, and that may therefore be removed before sending. */
class Candidates {
  /** Fields that the validator never read. */
  readonly unread: Groups = new Map();
  /** Fields that the validator read, but left out of the corresponding object in its output. */
  readonly omitted: Groups = new Map();
  /** Fields that the validator read, in objects that a schema transform has moved or replaced. */
  readonly moved: Groups = new Map();
  readonly #isRead: IsRead;
  readonly #shapes = new Map<string, number>();

  constructor(isRead: IsRead) {
    this.#isRead = isRead;
  }

  /** Collects the possibly removable fields under `part`, by comparing it with `output`, its validated value. */
  add(part: Part, output: unknown): void {
    const content = isObject(output) && !ArrayBuffer.isView(output) ? contentOf(output) : undefined;
    part.items?.forEach((item, i) => this.add(item, content?.[i]));
    if (part.fields === undefined) return;
    const fields = Array.isArray(content) ? undefined : content;
    let shape: number | undefined;
    for (const [key, field] of part.fields) {
      const isInOutput = fields !== undefined && Object.hasOwn(fields, key) && fields[key] !== undefined;
      const isRead = this.#isRead(part, key);
      if (!isRead || !isInOutput) {
        const groups = isRead ? (fields === undefined ? this.moved : this.omitted) : this.unread;
        shape ??= this.#shapeOf(fields);
        const name = `${shape} ${key}`;
        if (groups.get(name)?.push(field) === undefined) groups.set(name, [field]);
      }
      if (isRead) this.add(field, isInOutput ? fields[key] : undefined);
    }
  }

  /** Returns an id for an object's set of keys, to tell schemas apart: one may need a field that another strips. */
  #shapeOf(output: Fields | undefined): number {
    const keys = Object.keys(output ?? {}).join();
    if (!this.#shapes.has(keys)) this.#shapes.set(keys, this.#shapes.size);
    return this.#shapes.get(keys) as number;
  }
}

/** Finds removable fields by bisection: tries to drop all groups of fields, and halves each list that fails. */
function bisect(groups: readonly Part[][], maxTrials: number, tryDrop: (parts: readonly Part[]) => boolean): void {
  const pending = groups.length === 0 ? [] : [groups];
  for (let trial = 0; trial < maxTrials; trial++) {
    const next = pending.shift();
    if (next === undefined) return;
    if (tryDrop(next.flat()) || next.length === 1) continue;
    const half = next.length >> 1;
    pending.unshift(next.slice(0, half), next.slice(half));
  }
}
