/**
 * The authenticated encryption interface. The core chooses key, nonce and associated data; the cipher is injected
 * (`node-aead.ts`) so that the core imports nothing from `node:`.
 */

/** Size of the authentication tag that encryption adds to each gossip packet, in bytes. */
export const aeadTagBytes = 16;

/** A key derived for the packets of one sender. `node-aead.ts` implements it with AES-256-GCM. */
export interface PacketKey {
  /**
   * Encrypts `plain` into `out` at `offset`: ciphertext of the same length, then a tag of {@link aeadTagBytes}.
   * The 96-bit nonce is four zero bytes, then `counter` in 8 bytes (big-endian).
   */
  seal(counter: number, associated: Uint8Array, plain: Uint8Array, out: Uint8Array, offset: number): void;
  /** Decrypts `sealed` (ciphertext and tag). Undefined if not authentic. The next call may overwrite the result. */
  open(counter: number, associated: Uint8Array, sealed: Uint8Array): Uint8Array | undefined;
}

/** Key derivation for packet encryption. */
export interface Aead {
  /** Derives a sender's packet encryption key: HKDF-SHA-256 of the cluster key with the sender's 128-bit salt. */
  derive(clusterKey: Uint8Array, salt: Uint8Array): PacketKey;
  /** A 32-bit id of a cluster key, the same on every node. It travels in the clear and does not reveal the key. */
  keyId(clusterKey: Uint8Array): number;
}
