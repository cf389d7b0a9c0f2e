/** Implements `aead.ts` with AES-256-GCM and HKDF-SHA-256 from `node:crypto`. */
import { loadBuiltin } from "../system/system-runtime.ts";
import { aeadTagBytes, type Aead, type PacketKey } from "./aead.ts";

const nonceBytes = 12;

/** The parts of `node:crypto` that are used here. This package is compiled without Node's types. */
interface NodeCrypto {
  hkdfSync(hash: string, key: Uint8Array, salt: Uint8Array, info: string, length: number): ArrayBuffer;
  createHash(name: string): Hash;
  createCipheriv(name: string, key: Uint8Array, nonce: Uint8Array): Cipher;
  createDecipheriv(name: string, key: Uint8Array, nonce: Uint8Array, options: { authTagLength: number }): Cipher;
}
interface Hash {
  update(data: string | Uint8Array): Hash;
  digest(): { readUInt32LE(at: number): number };
}
interface Cipher {
  setAAD(data: Uint8Array): void;
  update(data: Uint8Array): Uint8Array;
  final(): void;
  getAuthTag(): Uint8Array;
  setAuthTag(tag: Uint8Array): void;
}

const nodeCrypto = (): NodeCrypto => loadBuiltin("node:crypto") as NodeCrypto;

/** The production {@link Aead}. Protocols derive unrelated keys from the same shared key. */
export function nodeAead(protocol: "gossip" | "udp"): Aead {
  return {
    derive: (sharedKey, salt) =>
      aesGcmKey(new Uint8Array(nodeCrypto().hkdfSync("sha256", sharedKey, salt, `pipit ${protocol} sender 1`, 32))),
    keyId: (sharedKey) =>
      nodeCrypto().createHash("sha256").update(`pipit ${protocol} key id 1`).update(sharedKey).digest().readUInt32LE(0),
  };
}

function aesGcmKey(key: Uint8Array): PacketKey {
  const { createCipheriv, createDecipheriv } = nodeCrypto();
  const nonce = new Uint8Array(new ArrayBuffer(nonceBytes));
  const view = new DataView(nonce.buffer);
  return {
    seal(counter, associated, plain, out, offset) {
      view.setBigUint64(4, BigInt(counter));
      const cipher = createCipheriv("aes-256-gcm", key, nonce);
      cipher.setAAD(associated);
      out.set(cipher.update(plain), offset);
      cipher.final();
      out.set(cipher.getAuthTag(), offset + plain.length);
    },
    open(counter, associated, sealed) {
      if (sealed.length < aeadTagBytes) return undefined;
      view.setBigUint64(4, BigInt(counter));
      const decipher = createDecipheriv("aes-256-gcm", key, nonce, { authTagLength: aeadTagBytes });
      decipher.setAAD(associated);
      decipher.setAuthTag(sealed.subarray(sealed.length - aeadTagBytes));
      const plain = decipher.update(sealed.subarray(0, sealed.length - aeadTagBytes));
      try {
        decipher.final();
      } catch {
        return undefined;
      }
      return plain;
    },
  };
}
