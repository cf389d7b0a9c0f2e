import { contentOf, type Fields, isObject, isOpaque, isPlainObject } from "./same-value.ts";

/** A node in the tree of a reply message: one value, its children, and which of its fields a validator has read. */
export interface Part {
  /** This value of the reply message as the handler returned it, before any encoding or validation. */
  readonly sent: unknown;
  /** This value of the reply as the client would decode it, in proxies that record which fields a validator reads. */
  readonly view: unknown;
  /** If this message value is an object: its fields by name, each with a record of what the validator read. */
  readonly fields?: ReadonlyMap<string, Part>;
  /** If this value of the reply is an array or `Set`: its elements. For a `Map`: alternating keys and values. */
  readonly items?: readonly Part[];
  /** If this value of the reply message is an object: the property names that the schema's validator looked up. */
  readonly read?: ReadonlySet<string | symbol>;
}

/** A message that records which fields a validator reads. Standard Schema has no way to list the fields of a schema. */
export class TrackedMessage {
  readonly root: Part;
  /** Field names that the validator looked up and did not find, and may therefore have filled with a default. */
  readonly missing: Set<string> = new Set();
  /** The number of values, at any depth, in the reply message whose validation is being tracked. */
  size = 0;

  constructor(sent: unknown, received: unknown) {
    this.root = this.#track(sent, received);
  }

  #track(sent: unknown, received: unknown): Part {
    this.size++;
    if (isPlainObject(received)) return this.#trackObject(sent, received);
    const isMap = received instanceof Map;
    if (!isMap && !Array.isArray(received) && !(received instanceof Set)) return { sent, view: received };
    const sentItems = itemsOf(sent, received);
    const items = (contentOf(received) as unknown as unknown[]).map((item, i) => this.#track(sentItems[i], item));
    return { sent, view: collect(received, items, ({ view }) => view), items };
  }

  #trackObject(sent: unknown, received: Fields): Part {
    const source = isSentAsFields(sent) ? sent : received;
    const fields = new Map<string, Part>();
    const read = new Set<string | symbol>();
    const entries = Object.entries(received).map(([key, value]): [string, unknown] => {
      // Protobuf adds the fields that the handler left out.
      if (!(key in source)) return [key, value];
      const part = this.#track(source[key], value);
      fields.set(key, part);
      return [key, part.view];
    });
    // A field that the format ignores or renames has no counterpart that could be tracked.
    for (const key of Object.keys(source)) {
      if (fields.has(key)) continue;
      fields.set(key, { sent: source[key], view: undefined });
      read.add(key);
    }
    const lookUp = (target: object, key: string | symbol): void => {
      read.add(key);
      if (typeof key === "string" && !(key in target)) this.missing.add(key);
    };
    const view = new Proxy(Object.fromEntries(entries), {
      get: (target, key) => (lookUp(target, key), Reflect.get(target, key)),
      has: (target, key) => (lookUp(target, key), Reflect.has(target, key)),
      getOwnPropertyDescriptor: (target, key) => (lookUp(target, key), Reflect.getOwnPropertyDescriptor(target, key)),
      ownKeys(target) {
        const keys = Reflect.ownKeys(target);
        for (const key of keys) read.add(key);
        return keys;
      },
    });
    return { sent, view, fields, read };
  }
}

/**
 * Reads every field of a validator's output, so that input that was passed through untouched is marked as used.
 *
 * @returns whether the output has values that cannot be inspected, such as functions, which may hold more input
 */
export function readAll(output: unknown, seen: Set<object> = new Set()): boolean {
  if (isOpaque(output)) return true;
  if (!isObject(output) || ArrayBuffer.isView(output) || seen.has(output)) return false;
  seen.add(output);
  let hasOpaque = false;
  for (const value of Object.values(contentOf(output))) if (readAll(value, seen)) hasOpaque = true;
  return hasOpaque;
}

/** Returns a reply value as the handler gave it, minus the `dropped` fields. Copies only the objects that change. */
export function without(part: Part, dropped: ReadonlySet<Part>): unknown {
  const { sent, view, fields, items } = part;
  let isChanged = false;
  const copy = (child: Part): unknown => {
    const value = without(child, dropped);
    if (!Object.is(value, child.sent)) isChanged = true;
    return value;
  };
  let result = sent;
  if (items !== undefined) result = collect(view, items, copy);
  else if (fields !== undefined) {
    const kept = [...fields].filter(([, field]) => !dropped.has(field));
    isChanged = kept.length < fields.size;
    result = Object.fromEntries(kept.map(([key, field]) => [key, copy(field)]));
  }
  return isChanged ? result : sent;
}

/** Whether a value is encoded as its own fields, rather than through `toJSON` or as the entries of a collection. */
export function isSentAsFields(sent: unknown): sent is Fields {
  return isObject(sent) && contentOf(sent) === sent && typeof (sent as Fields)["toJSON"] !== "function";
}

/** Returns the handler's original items (`sent`) of a collection, in the order of its decoded copy (`received`). */
function itemsOf(sent: unknown, received: object): Fields {
  if (received instanceof Map) {
    // Deterministic CBOR sorts the entries.
    const pairs = [...received].map(([key, value]) => [
      key,
      sent instanceof Map && sent.has(key) ? sent.get(key) : value,
    ]);
    return pairs.flat() as unknown as Fields;
  }
  return contentOf(Array.isArray(sent) || sent instanceof Set ? sent : received);
}

/** Rebuilds a collection of the same class as `kind` (array, `Set` or `Map`), mapping each item with `valueOf`. */
function collect(kind: unknown, items: readonly Part[], valueOf: (part: Part) => unknown): unknown {
  const values = items.map(valueOf);
  if (!(kind instanceof Map)) return kind instanceof Set ? new Set(values) : values;
  const map = new Map<unknown, unknown>();
  for (let i = 0; i < values.length; i += 2) map.set(values[i], values[i + 1]);
  return map;
}
