import { FrameReader } from "@pipit/registry/internal";

/** Writes ZooKeeper's Jute format: big-endian numbers, and length-prefixed strings and bytes. */
export class JuteWriter {
  readonly #parts: Buffer[] = [];

  int(value: number): this {
    const bytes = Buffer.alloc(4);
    bytes.writeInt32BE(value);
    this.#parts.push(bytes);
    return this;
  }

  long(value: bigint): this {
    const bytes = Buffer.alloc(8);
    bytes.writeBigInt64BE(value);
    this.#parts.push(bytes);
    return this;
  }

  bool(value: boolean): this {
    this.#parts.push(Buffer.from([value ? 1 : 0]));
    return this;
  }

  bytes(value: Uint8Array): this {
    this.int(value.length);
    this.#parts.push(Buffer.from(value));
    return this;
  }

  text(value: string): this {
    return this.bytes(Buffer.from(value));
  }

  /** Returns the encoded ZooKeeper message, preceded by its length in 4 bytes. */
  frame(): Buffer {
    const body = Buffer.concat(this.#parts);
    const length = Buffer.alloc(4);
    length.writeInt32BE(body.length);
    return Buffer.concat([length, body]);
  }
}

/** Reads the fields of a ZooKeeper message in order. @throws RangeError if it is too short */
export class JuteReader {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  int(): number {
    this.#at += 4;
    return this.#bytes.readInt32BE(this.#at - 4);
  }

  long(): bigint {
    this.#at += 8;
    return this.#bytes.readBigInt64BE(this.#at - 8);
  }

  /** Reads a length-prefixed buffer. A length of −1 (null) gives an empty buffer. */
  bytes(): Buffer {
    const length = Math.max(0, this.int());
    if (this.#at + length > this.#bytes.length) throw new RangeError("Truncated ZooKeeper message");
    this.#at += length;
    return this.#bytes.subarray(this.#at - length, this.#at);
  }

  text(): string {
    return this.bytes().toString();
  }

  texts(): string[] {
    const texts: string[] = [];
    for (let left = this.int(); left > 0; left -= 1) texts.push(this.text());
    return texts;
  }
}

/** Reads the data version and the ephemeral owner from a znode's `Stat` record. */
export function readStat(reader: JuteReader): { readonly version: number; readonly owner: bigint } {
  // czxid, mzxid, ctime, mtime, then version, cversion and aversion.
  for (let count = 0; count < 4; count += 1) reader.long();
  const version = reader.int();
  for (let count = 0; count < 2; count += 1) reader.int();
  return { version, owner: reader.long() };
}

/** Maximum size of a received ZooKeeper message. The list of a service with 100,000 instances takes 8 MB. */
const maxFrameBytes = 16 * 1024 * 1024;

/** Splits a byte stream into messages. Its `push` throws RangeError for an invalid length, as from another protocol. */
export function juteFrames(): FrameReader {
  return new FrameReader((header) => {
    const length = header.readInt32BE(0);
    if (length >= 0 && length <= maxFrameBytes) return length;
    throw new RangeError(`Invalid ZooKeeper message length of ${length} bytes`);
  });
}
