import { type Aead, aeadTagBytes, checkKeys, type PacketKey } from "@pipit/core/internal";
import { readLatin1 } from "@pipit/codec/internal";
import { getUint48, Magic } from "./datagram.ts";

/** The size of the random salt from which a sender's key is derived. */
export const saltBytes = 16;
const saltAt = 1;
const keyIdAt = 17;
const counterAt = 21;
const cipherTextAt = 27;
/** The most derived keys that one socket caches. */
const maxCachedKeys = 4096;

/** The shared keys of a transport, by id. The first encrypts, and all decrypt. */
export class Keyring {
  readonly aead: Aead;
  keys: ReadonlyMap<number, Uint8Array> = new Map();
  primaryId = 0;

  constructor(aead: Aead, keys: readonly Uint8Array[]) {
    this.aead = aead;
    this.set(keys);
  }

  /** Replaces the keys. @throws TypeError or RangeError unless there are 1 to 8 keys of 32 bytes */
  set(keys: readonly Uint8Array[]): void {
    if (!Array.isArray(keys)) throw new TypeError("Cannot use UDP keys that are not in an array: expected [key]");
    checkKeys(keys, "UDP");
    this.keys = new Map(keys.map((key: Uint8Array) => [this.aead.keyId(key), new Uint8Array(key)]));
    this.primaryId = this.aead.keyId(keys[0] as Uint8Array);
  }
}

/** Encrypts and decrypts the datagrams of one socket. Without a keyring, it passes them through. */
export class Envelope {
  /** How many bytes {@link seal} adds. */
  readonly overheadBytes: number;
  readonly #keyring: Keyring | undefined;
  readonly #salt: Uint8Array;
  /** The associated data name the direction, so that a datagram that is reflected to its sender does not decrypt. */
  readonly #sent: Uint8Array;
  readonly #received: Uint8Array;
  /** Keys by the salt and key id in their datagrams. */
  readonly #derived = new Map<string, PacketKey>();
  #counter = 0;

  constructor(keyring: Keyring | undefined, salt: Uint8Array, side: "client" | "server") {
    this.#keyring = keyring;
    this.#salt = salt;
    this.overheadBytes = keyring === undefined ? 0 : cipherTextAt + aeadTagBytes;
    this.#sent = Uint8Array.of(Magic.encrypted, side === "client" ? 0 : 1);
    this.#received = Uint8Array.of(Magic.encrypted, side === "client" ? 1 : 0);
  }

  /** Returns the bytes to send for a datagram. */
  seal(datagram: Uint8Array): Uint8Array {
    if (this.#keyring === undefined) return datagram;
    const bytes = Buffer.allocUnsafe(datagram.length + this.overheadBytes);
    bytes[0] = Magic.encrypted;
    bytes.set(this.#salt, saltAt);
    bytes.writeUInt32LE(this.#keyring.primaryId, keyIdAt);
    bytes.writeUIntLE(this.#counter, counterAt, 6);
    const key = this.#keyOf(bytes, this.#keyring, this.#keyring.primaryId);
    key.seal(this.#counter++, this.#sent, datagram, bytes, cipherTextAt);
    return bytes;
  }

  /** Returns the datagram in received bytes; `mismatch` if the sender has other keys, undefined if not authentic. */
  open(bytes: Uint8Array): Uint8Array | "mismatch" | undefined {
    const keyring = this.#keyring;
    if (bytes.length < counterAt) return undefined;
    if (bytes[0] === Magic.plain) return keyring === undefined ? bytes : "mismatch";
    if (bytes[0] !== Magic.encrypted || bytes.length < cipherTextAt + aeadTagBytes) return undefined;
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    const keyId = view.getUint32(keyIdAt, true);
    if (keyring?.keys.has(keyId) !== true) return "mismatch";
    const key = this.#keyOf(bytes, keyring, keyId);
    return key.open(getUint48(view, counterAt), this.#received, bytes.subarray(cipherTextAt));
  }

  #keyOf(bytes: Uint8Array, { aead, keys }: Keyring, keyId: number): PacketKey {
    const name = readLatin1(bytes, saltAt, counterAt);
    let key = this.#derived.get(name);
    if (key === undefined) {
      if (this.#derived.size === maxCachedKeys) this.#derived.clear();
      key = aead.derive(keys.get(keyId) as Uint8Array, bytes.subarray(saltAt, keyIdAt));
      this.#derived.set(name, key);
    }
    return key;
  }
}
