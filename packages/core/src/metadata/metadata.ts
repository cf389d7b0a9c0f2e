import { unitAt } from "@pipit/codec/internal";

/** A metadata value: text or bytes. */
type Value = string | Uint8Array;

/**
 * Initial entries of {@link Metadata}: other metadata, a plain object, or the `Headers` of the Fetch API.
 *
 * @remarks A `-bin` value in `Headers` is taken as text, not as base64. The fetch client sends the non-ASCII values of
 * `Headers`, but a Pipit server drops them, except cookies.
 */
export type MetadataInit = Metadata | Readonly<Record<string, string | Uint8Array>> | FetchHeaders;

/**
 * The Fetch API's `Headers`, described by shape, so that these declarations need neither DOM nor Node.js types.
 *
 * Code may treat every `MetadataInit` other than `Metadata` as a plain object. To keep that compiling, this type is a
 * class, whose methods a spread omits, and has the only index signature that `Headers` is assignable to.
 */
declare class FetchHeaders {
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly [name: string]: any;
  get(name: string): string | null;
  forEach(callback: (value: string, name: string) => void): void;
}

/** The metadata size, in bytes, that every Pipit peer accepts. `limits.maxMetadataBytes` allows more. */
export const maxMetadataBytes = 8192;

type MetadataState = "own" | "shared" | "sealed";

/** Returns whether a `Metadata` object's entries are its own, shared (copy-on-write), or sealed after sending. */
let stateOf: (metadata: Metadata) => MetadataState;
let setState: (metadata: Metadata, state: MetadataState) => void;
let hasHadBytes: (metadata: Metadata) => boolean;
let spellingsIn: (metadata: Metadata) => ReadonlyMap<string, string> | undefined;
let listsOf: (metadata: Metadata) => ReadonlyMap<string, readonly Value[]> | undefined;

/**
 * Names and values that travel beside a message: request ids, tenants, tokens. Names are ASCII, case-insensitive, and
 * sent in lower case, except that Dubbo gets them as they were set. A value is a string or bytes, and a name can have
 * several. The size is checked when it is sent.
 */
export class Metadata implements Iterable<[string, string | Uint8Array]> {
  /** The result of `get` for each name. Allocated on first use, since most `Metadata` objects stay empty. */
  #entries: Map<string, Value> | undefined = undefined;
  /** All values of the names that have several. Shared and copied together with the entries. */
  #lists: Map<string, Value[]> | undefined = undefined;
  /** How the names that have capitals were set. Shared and copied together with the entries. */
  #spellings: Map<string, string> | undefined = undefined;
  /** Whether the metadata's entries are its `own`, `shared` (copied on write), or `sealed` (sent, and immutable). */
  #state: MetadataState = "own";
  #original: Metadata | undefined = undefined;
  /** Whether bytes were ever added, here or to the metadata that this one has copied. */
  #hasHadBytes = false;

  /** Creates metadata with the entries of `init`, if given. @throws TypeError for an invalid name or value */
  constructor(init?: MetadataInit) {
    // A separate method, so that V8 inlines the constructor where empty metadata is created.
    if (init !== undefined) this.#take(init);
  }

  #take(init: MetadataInit): void {
    if (!(#entries in init)) {
      this.setAll(init);
      return;
    }
    if (init.#entries === undefined) return;
    this.#entries = init.#entries;
    this.#lists = init.#lists;
    this.#spellings = init.#spellings;
    this.#original = init.#original ?? init;
    this.#hasHadBytes = init.#hasHadBytes;
    this.#state = "shared";
    if (init.#state === "own") init.#state = "shared";
  }

  /**
   * The value of `name`, or undefined. Several text values are joined with `,` (`; ` for `cookie`), as in HTTP. Of
   * several binary values, returns the first.
   */
  get(name: string): string | Uint8Array | undefined {
    return this.#entries?.get(name) ?? this.#entries?.get(lowerCaseName(name) ?? "");
  }

  /** All values of `name`, in order; empty if there is none. */
  getAll(name: string): (string | Uint8Array)[] {
    const value = this.get(name);
    return value === undefined ? [] : (this.#lists?.get(name.toLowerCase())?.slice() ?? [value]);
  }

  /** The result of {@link get} if it is a string. */
  text(name: string): string | undefined {
    const value = this.get(name);
    return typeof value === "string" ? value : undefined;
  }

  has(name: string): boolean {
    return this.get(name) !== undefined;
  }

  /**
   * Sets the value of `name`, replacing any that it had.
   *
   * @throws TypeError when the name is not `[A-Za-z0-9_.-]`, 1 to 128 long, or the value is neither string nor bytes
   */
  set(name: string, value: string | Uint8Array): this {
    const key = checkedName(name, value);
    this.#own(key, name).set(key, value);
    this.#hasHadBytes ||= typeof value !== "string";
    this.#lists?.delete(key);
    return this;
  }

  /** Adds a value to those that `name` already has. @throws TypeError as {@link set} does */
  append(name: string, value: string | Uint8Array): this {
    const key = checkedName(name, value);
    const entries = this.#own(key, name);
    const before = entries.get(key);
    this.#hasHadBytes ||= typeof value !== "string";
    if (before === undefined) entries.set(key, value);
    else {
      const list = (this.#lists ??= new Map<string, Value[]>()).get(key) ?? [before];
      list.push(value);
      this.#lists.set(key, list);
      const isText = typeof before === "string" && typeof value === "string";
      if (isText) entries.set(key, `${before}${key === "cookie" ? "; " : ","}${value}`);
    }
    return this;
  }

  /** Sets every name of `from` to its values there, and keeps the other names. @throws TypeError as {@link set} does */
  setAll(from: MetadataInit | undefined): this {
    if (from === undefined) return this;
    if (!isIterable(from)) for (const name of Object.keys(from)) this.set(name, from[name] as Value);
    else if (from !== this) {
      let previous: string | undefined;
      // The values of one name are adjacent, also those of `set-cookie` in `Headers`.
      for (const [name, value] of eachValue(from as Metadata)) {
        const spelling = spellingOf(from as Metadata, name);
        if (name === previous) this.append(spelling, value);
        else this.set(spelling, value);
        previous = name;
      }
    }
    return this;
  }

  delete(name: string): boolean {
    if (!this.has(name)) return false;
    const key = name.toLowerCase();
    this.#own(key, key).delete(key);
    this.#lists?.delete(key);
    return true;
  }

  /** Returns the map in which to change `name`, copied first if shared, and notes its spelling. Throws if it was sent. */
  #own(name: string, spelling: string): Map<string, Value> {
    if (this.#state === "sealed") {
      throw new Error(
        `Cannot change metadata "${name}": it was already sent. Set it before the first yield or sendMetadata(), or use context.trailers. With flushHeaders, set it before any await`,
      );
    }
    if (this.#state === "shared") {
      this.#entries = new Map(this.#entries);
      this.#lists &&= new Map(Array.from(this.#lists, ([key, list]) => [key, list.slice()]));
      this.#spellings &&= new Map(this.#spellings);
      this.#state = "own";
    }
    if (spelling === name) this.#spellings?.delete(name);
    else (this.#spellings ??= new Map()).set(name, spelling);
    return (this.#entries ??= new Map());
  }

  // This field replaces a static block, which React Native's Babel preset rejects.
  // oxlint-disable-next-line typescript/ban-ts-comment, typescript/prefer-ts-expect-error
  // @ts-ignore -- it is never read, which is an error only under noUnusedLocals
  // oxlint-disable-next-line no-unused-private-class-members
  static readonly #setUp = ((): void => {
    stateOf = (metadata) => metadata.#state;
    setState = (metadata, state) => {
      metadata.#state = state;
    };
    hasHadBytes = (metadata) => metadata.#hasHadBytes;
    spellingsIn = (metadata) => (#spellings in metadata ? metadata.#spellings : undefined);
    listsOf = (metadata) => (#lists in metadata ? metadata.#lists : undefined);
  })();

  /** @internal The metadata that the constructor has copied, also by way of other copies. */
  get original(): Metadata | undefined {
    return this.#original;
  }

  /** Number of names. */
  get size(): number {
    return this.#entries?.size ?? 0;
  }

  /** Size on the wire in bytes: names and values as UTF-8, the length of each, and one byte for the value's kind. */
  get byteLength(): number {
    let total = 0;
    for (const [name, value] of eachValue(this)) {
      total += 1 + withLength(name.length) + withLength(typeof value === "string" ? utf8Length(value) : value.length);
    }
    return total;
  }

  /** Iterates over the names, each with the result of {@link get}. */
  [Symbol.iterator](): IterableIterator<[string, string | Uint8Array]> {
    return (this.#entries ??= new Map()).entries();
  }

  /** Returns the metadata's names for JSON output. Values are left out, since they may be secrets. */
  toJSON(): { readonly names: readonly string[] } {
    return { names: [...this].map(([name]) => name) };
  }

  get [Symbol.toStringTag](): string {
    return "Metadata";
  }
}

// Custom `console.log` output. Metadata would otherwise look empty, since its entries are private.
Object.defineProperty(Metadata.prototype, Symbol.for("nodejs.util.inspect.custom"), {
  value(this: Metadata): string {
    return `Metadata { names: [${this.toJSON().names.join(", ")}] }`;
  },
});

/** Marks metadata as sent: changing it afterwards throws. */
export function seal(metadata: Metadata): void {
  setState(metadata, "sealed");
}

/** Whether the metadata was marked as sent by {@link seal}, and so can no longer be changed. */
export function isSealed(metadata: Metadata): boolean {
  return stateOf(metadata) === "sealed";
}

/** Copies metadata with its bytes, so that their owner may reuse the buffers. @throws TypeError as the constructor does */
export function copyMetadata(init: MetadataInit): Metadata {
  const metadata = new Metadata(init);
  if (!hasHadBytes(metadata)) return metadata;
  const copy = new Metadata();
  for (const [name, value] of eachValue(metadata))
    copy.append(spellingOf(metadata, name), typeof value === "string" ? value : new Uint8Array(value));
  return copy;
}

/** Iterates over all values, repeating a name that has several. */
export function eachValue(metadata: Metadata): Iterable<[string, Value]> {
  const lists = listsOf(metadata);
  if (lists === undefined) return metadata;
  return [...metadata].flatMap(([name, one]) =>
    (lists.get(name) ?? [one]).map((value): [string, Value] => [name, value]),
  );
}

/** How a name, given in lower case, was last set. */
export function spellingOf(metadata: Metadata, name: string): string {
  return spellingsIn(metadata)?.get(name) ?? name;
}

/** The values of `name` if it has several; otherwise undefined. Unlike `getAll`, allocates nothing. */
export function severalValues(metadata: Metadata, name: string): readonly Value[] | undefined {
  return listsOf(metadata)?.get(name);
}

/** Returns a metadata name in lower case; undefined if it is not 1 to 128 characters that all protocols accept. */
export function lowerCaseName(name: string): string | undefined {
  if (typeof name !== "string" || name.length === 0 || name.length > 128) return undefined;
  let hasUpperCase = false;
  for (let i = 0, { length } = name; i < length; i++) {
    const code = unitAt(name, i);
    // a to z, _, and the range from - to 9 without the slash.
    if ((code >= 0x61 && code <= 0x7a) || code === 0x5f || (code >= 0x2d && code <= 0x39 && code !== 0x2f)) continue;
    if (code < 0x41 || code > 0x5a) return undefined;
    hasUpperCase = true;
  }
  return hasUpperCase ? name.toLowerCase() : name;
}

/** Validates a metadata entry, and returns its name in lower case. */
function checkedName(name: string, value: unknown): string {
  const key = lowerCaseName(name);
  if (key === undefined)
    throw new TypeError(`Metadata name ${JSON.stringify(name)}: expected 1 to 128 of a-z 0-9 _ . -`);
  if (typeof value === "string" || value instanceof Uint8Array) return key;
  const got = value === null ? "null" : typeof value;
  throw new TypeError(`Metadata value of "${name}": expected a string or bytes, got ${got}`);
}

/** The size of a text in UTF-8. Allocates nothing, except in browsers. */
function utf8Length(text: string): number {
  const { Buffer } = globalThis as { Buffer?: { byteLength(text: string): number } };
  return Buffer?.byteLength(text) ?? new TextEncoder().encode(text).length;
}

/** Returns the encoded size of a metadata name or value of `bytes` bytes, including its length prefix. */
function withLength(bytes: number): number {
  return bytes + (bytes < 128 ? 1 : bytes < 16_384 ? 2 : 3);
}

function isIterable(value: MetadataInit): value is Metadata | FetchHeaders {
  return typeof (value as Metadata)[Symbol.iterator] === "function";
}
