/** Initial entries of {@link Metadata}. */
export type MetadataInit = Metadata | Readonly<Record<string, string | Uint8Array>>;

/** Maximum size of metadata on the wire, in bytes. Limited because it stays in memory for the whole call. */
export const maxMetadataBytes = 8192;

/** Matches a valid metadata name: characters that other systems' headers accept too, in lower case only. */
const namePattern = /^[a-z0-9_.-]{1,128}$/;

const utf8 = new TextEncoder();

type MetadataState = "own" | "shared" | "sealed";

/** Returns whether a `Metadata` object's entries are its own, shared (copy-on-write), or sealed after sending. */
let stateOf: (metadata: Metadata) => MetadataState;
let setState: (metadata: Metadata, state: MetadataState) => void;

/**
 * Names and values that travel beside a message: request ids, tenants, tokens. Names are lower-case ASCII; a value is a
 * string or bytes; one value per name. At most {@link maxMetadataBytes} together, checked when it is sent.
 */
export class Metadata implements Iterable<[string, string | Uint8Array]> {
  /** The metadata values by name. Allocated on first use, since most `Metadata` objects stay empty. */
  #entries: Map<string, string | Uint8Array> | undefined = undefined;
  /** Whether the metadata's entries are its `own`, `shared` (copied on write), or `sealed` (sent, and immutable). */
  #state: MetadataState = "own";

  /** Creates metadata with the entries of `init`, if given. @throws TypeError for an invalid name or value */
  constructor(init?: MetadataInit) {
    // A separate method, so that V8 inlines the constructor where empty metadata is created.
    if (init !== undefined) this.#take(init);
  }

  #take(init: MetadataInit): void {
    if (#entries in init) {
      if (init.#entries === undefined) return;
      this.#entries = init.#entries;
      this.#state = "shared";
      if (init.#state === "own") init.#state = "shared";
      return;
    }
    for (const [name, value] of isMetadata(init) ? init : Object.entries(init)) this.set(name, value);
  }

  /** The value of `name`, or undefined. */
  get(name: string): string | Uint8Array | undefined {
    return this.#entries?.get(name);
  }

  /** The value of `name` if it is a string. */
  text(name: string): string | undefined {
    const value = this.#entries?.get(name);
    return typeof value === "string" ? value : undefined;
  }

  has(name: string): boolean {
    return this.#entries?.has(name) === true;
  }

  /**
   * Sets or replaces a value.
   *
   * @throws TypeError when the name is not `[a-z0-9_.-]`, 1 to 128 characters, or the value is neither string nor bytes
   */
  set(name: string, value: string | Uint8Array): this {
    if (!namePattern.test(name)) {
      throw new TypeError(`Metadata name ${JSON.stringify(name)}: expected 1 to 128 of a-z 0-9 _ . -`);
    }
    if (typeof value !== "string" && !(value instanceof Uint8Array)) {
      throw new TypeError(
        `Metadata value of "${name}": expected a string or bytes, got ${value === null ? "null" : typeof value}`,
      );
    }
    this.#own(name).set(name, value);
    return this;
  }

  delete(name: string): boolean {
    return this.has(name) && this.#own(name).delete(name);
  }

  /** Returns the metadata's map for writing, copied first if shared. Throws, quoting `name`, if it was already sent. */
  #own(name: string): Map<string, string | Uint8Array> {
    if (this.#state === "sealed") {
      throw new Error(`Cannot change metadata "${name}": it was already sent with the first reply`);
    }
    if (this.#state === "shared" || this.#entries === undefined) {
      this.#entries = new Map(this.#entries);
      this.#state = "own";
    }
    return this.#entries;
  }

  static {
    stateOf = (metadata) => metadata.#state;
    setState = (metadata, state) => void (metadata.#state = state);
  }

  /** Number of metadata entries. */
  get size(): number {
    return this.#entries?.size ?? 0;
  }

  /** Size on the wire in bytes: names and values as UTF-8, the length of each, and one byte for the value's kind. */
  get byteLength(): number {
    let total = 0;
    for (const [name, value] of this) {
      total +=
        1 + withLength(name.length) + withLength((typeof value === "string" ? utf8.encode(value) : value).length);
    }
    return total;
  }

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

/** Returns the encoded size of a metadata name or value of `bytes` bytes, including its length prefix. */
function withLength(bytes: number): number {
  return bytes + (bytes < 128 ? 1 : 2);
}

function isMetadata(value: MetadataInit): value is Metadata {
  return typeof (value as Metadata)[Symbol.iterator] === "function";
}
