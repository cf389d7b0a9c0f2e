/** Bounds-checked reading and writing of the fields of gossip messages. Integers are little-endian. */

export const noBytes: Uint8Array = new Uint8Array(0);

export function sameBytes(a: Uint8Array, b: Uint8Array | undefined): boolean {
  if (b === undefined || a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

/** Reads a signed 32-bit integer at `at`, without a bounds check. */
export function get32(b: Uint8Array, at: number): number {
  return (
    (b[at] as number) | ((b[at + 1] as number) << 8) | ((b[at + 2] as number) << 16) | ((b[at + 3] as number) << 24)
  );
}

/** Writes a signed or unsigned 32-bit integer at `at`, without a bounds check. */
export function put32(b: Uint8Array, at: number, v: number): void {
  b[at] = v;
  b[at + 1] = v >>> 8;
  b[at + 2] = v >>> 16;
  b[at + 3] = v >>> 24;
}

/** Reads from a byte array without throwing: a read past the end returns 0 and clears `ok`, to be checked once. */
export class Reader {
  bytes: Uint8Array = noBytes;
  pos = 0;
  end = 0;
  /** Whether all reads succeeded. False after a read past `end`, or of a string that is not printable ASCII. */
  ok = true;

  reset(bytes: Uint8Array, pos: number, end: number): this {
    this.bytes = bytes;
    this.pos = pos;
    this.end = end;
    this.ok = true;
    return this;
  }

  get left(): number {
    return this.end - this.pos;
  }

  /** Consumes `n` bytes of input and returns their offset. If fewer remain, clears `ok` and returns −1. */
  #take(n: number): number {
    const at = this.pos;
    if (n > this.end - at) {
      this.ok = false;
      this.pos = this.end;
      return -1;
    }
    this.pos = at + n;
    return at;
  }

  u8(): number {
    const at = this.#take(1);
    return at < 0 ? 0 : (this.bytes[at] as number);
  }

  u16(): number {
    const at = this.#take(2);
    if (at < 0) return 0;
    const b = this.bytes;
    return (b[at] as number) | ((b[at + 1] as number) << 8);
  }

  /** Reads a signed 32-bit integer. Used for hashes, which the engine can then hold without allocating. */
  i32(): number {
    const at = this.#take(4);
    return at < 0 ? 0 : get32(this.bytes, at);
  }

  u32(): number {
    return this.i32() >>> 0;
  }

  u48(): number {
    const low = this.u32();
    return low + this.u16() * 2 ** 32;
  }

  /** Reads the next `n` bytes without copying them. Returns an empty array if fewer remain. */
  view(n: number): Uint8Array {
    const at = this.#take(n);
    return at < 0 ? noBytes : this.bytes.subarray(at, at + n);
  }

  skip(n: number): void {
    this.#take(n);
  }

  /** Reads a string: one byte for the length, then printable ASCII characters. */
  name(): string {
    const length = this.u8();
    const at = this.#take(length);
    if (at < 0) return "";
    const b = this.bytes;
    for (let i = at; i < at + length; i++) {
      const c = b[i] as number;
      if (c < 0x20 || c > 0x7e) {
        this.ok = false;
        return "";
      }
    }
    return textOf(b, at, length);
  }
}

/** String cache, direct-mapped by hash. The same ids and addresses recur in many packets, so this saves allocations. */
const knownNames: string[] = new Array<string>(8_192).fill("");

function textOf(bytes: Uint8Array, at: number, length: number): string {
  let hash = length;
  for (let i = at; i < at + length; i++) hash = (Math.imul(hash, 31) + (bytes[i] as number)) | 0;
  const slot = (hash ^ (hash >>> 13)) & (knownNames.length - 1);
  const known = knownNames[slot] as string;
  let same = 0;
  if (known.length === length) while (same < length && known.charCodeAt(same) === bytes[at + same]) same++;
  if (same === length && known.length === length) return known;
  const text = String.fromCharCode.apply(null, bytes.subarray(at, at + length) as unknown as number[]);
  knownNames[slot] = text;
  return text;
}

/** Encodes the fields of gossip messages (little-endian integers, bytes, strings) into a growable buffer. */
export class Writer {
  bytes: Uint8Array;
  pos = 0;
  readonly #growsTo: number;

  /** The buffer starts at `size` bytes and doubles up to `growsTo`. Writing more is a bug and throws RangeError. */
  constructor(size: number, growsTo: number = size) {
    this.bytes = new Uint8Array(size);
    this.#growsTo = growsTo;
  }

  /** Reserves `n` bytes of output, growing the buffer if needed, and returns their offset. */
  #room(n: number): number {
    const at = this.pos;
    if (at + n > this.bytes.length) this.#grow(at + n);
    this.pos = at + n;
    return at;
  }

  #grow(need: number): void {
    if (need > this.#growsTo)
      throw new RangeError(`Cannot write a gossip message of ${need} bytes: the limit is ${this.#growsTo}`);
    const grown = new Uint8Array(Math.min(this.#growsTo, Math.max(need, this.bytes.length * 2)));
    grown.set(this.bytes);
    this.bytes = grown;
  }

  u8(v: number): void {
    const at = this.#room(1);
    this.bytes[at] = v;
  }

  u16(v: number): void {
    this.patchU16(this.#room(2), v);
  }

  /** Writes a little-endian 32-bit integer. `v` may be signed or unsigned. */
  u32(v: number): void {
    const at = this.#room(4);
    put32(this.bytes, at, v);
  }

  u48(v: number): void {
    this.u32(v >>> 0);
    this.u16(Math.floor(v / 2 ** 32));
  }

  raw(bytes: Uint8Array): void {
    const n = bytes.length;
    const at = this.#room(n);
    const b = this.bytes;
    if (n < 64) for (let i = 0; i < n; i++) b[at + i] = bytes[i] as number;
    else b.set(bytes, at);
  }

  name(text: string): void {
    const n = text.length;
    const at = this.#room(n + 1);
    const b = this.bytes;
    b[at] = n;
    for (let i = 0; i < n; i++) b[at + 1 + i] = text.charCodeAt(i);
  }

  /** Overwrites the u16 written at `at`. */
  patchU16(at: number, v: number): void {
    this.bytes[at] = v;
    this.bytes[at + 1] = v >>> 8;
  }
}
