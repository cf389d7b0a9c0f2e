/**
 * Packet headers and, if keys are configured, packet encryption.
 *
 *   plain    version u8 = 1 | flags u8 | cluster u32 | body
 *   sealed   version u8 = 1 | flags u8 | cluster u32 | key id u32 | salt 16 | counter u48 | encrypted body | tag 16
 *   notice   version u8 = 1 | flags u8 | cluster u32 | reason u8 | key id u32    (unauthenticated: only emits an event)
 *
 * Each process picks a random salt at startup. It encrypts with a key derived from the cluster key and its salt (HKDF),
 * and a counter as nonce, so no nonce repeats even if clocks go back or processes restart.
 *
 * The associated data are the flags, the cluster name and the *receiver's* salt, so a packet replayed to another
 * receiver, or after a restart, does not decrypt. If the receiver's salt is unknown, the packet is sent unaddressed and
 * is answered only with a challenge.
 *
 * A sender's salt is trusted once a trusted member gossips it in an update, or the sender echoes a fresh challenge
 * (`trust.ts`). Until then only the challenges and echoes in its packets are read.
 */
import type { Random } from "@pipit/core";
import { type Aead, aeadTagBytes, type PacketKey } from "@pipit/core/internal";
import { get32, put32, type Writer } from "./bytes.ts";
import { hashName } from "./hash.ts";
import { SeenCounters } from "./seen-counters.ts";
import type { GossipEvent } from "../interface/types.ts";

const formatVersion = 1;
const sealedFlag = 1;
const addressedFlag = 2;
const noticeFlag = 4;
// Positions in a packet. Version, flags and cluster are in the first 6 bytes of all kinds.
const clusterAt = 2;
const plainHeaderBytes = 6;
const keyIdAt = 6;
const saltAt = 10;
const counterAt = 26;
const sealedHeaderBytes = 32;
const reasonAt = 6;
const noticeKeyIdAt = 7;
export const saltBytes = 16;
const noticeBytes = 11;

/**
 * Maximum number of senders of encrypted packets that are tracked without being members (joining nodes, observers).
 * Eviction is random: with oldest-first eviction and more concurrent joins than this, every sender would be evicted
 * before it completed the anti-replay handshake.
 */
export const maxUnnamedPeers = 2_048;
/** Most forgotten members whose last packet counter is kept, in case they return. The oldest is dropped first. */
const maxForgottenPeers = 4_096;
/** Minimum interval between key or cluster mismatch events. Error replies are sent up to ten times as often. */
const mismatchEventPeriodMs = 1_000;
/** Reason codes in the error reply to a packet with an unknown encryption key or a different cluster name. */
const Mismatch = { key: 1, cluster: 2 } as const;
const noSalt = new Uint8Array(saltBytes);

/** A sender of encrypted packets, identified by the random salt from which its encryption key is derived. */
export interface Peer {
  readonly salt: Uint8Array;
  readonly counters: SeenCounters;
  readonly keys: Map<number, PacketKey>;
  trusted: boolean;
  /** The random nonce that the sender must echo to prove that its packets are not replayed. */
  challenge: Uint8Array | undefined;
  lastKeyId: number;
  /** This sender's index in the list of packet senders not yet known as members, for O(1) removal; −1 for a member. */
  unnamedIndex: number;
}

/** Result of decoding a received packet ({@link Envelope.open}): its body, or a key or cluster mismatch. */
export type Opened =
  | Accepted
  /** A packet rejected for a wrong key or cluster name, with an error reply (never larger) and an event to emit. */
  | { readonly notice: Uint8Array | undefined; readonly event: GossipEvent | undefined };

/** An accepted packet: its body and, if it was encrypted, its sender and whether it is bound to this process. */
interface Accepted {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly peer: Peer | undefined;
  readonly addressed: boolean;
}

export class Envelope {
  /** This process's random salt, from which its packet encryption key is derived; undefined without encryption. */
  readonly salt: Uint8Array | undefined;
  readonly #aead: Aead | undefined;
  readonly #clusterTag: number;
  readonly #associated: Uint8Array;
  #keys: { readonly id: number; readonly key: Uint8Array }[] = [];
  #ownKeys = new Map<number, PacketKey>();
  #counter = 0;
  #sealed: Uint8Array;
  readonly #peers = new Map<number, Peer>();
  /** The highest packet counter of each forgotten member, with the same keys as `#peers`. */
  readonly #forgotten = new Map<number, number>();
  readonly #unnamed: Peer[] = [];
  readonly #random: Random;
  #lastEventMs = Number.NEGATIVE_INFINITY;
  #lastNoticeMs = Number.NEGATIVE_INFINITY;

  constructor(
    cluster: string,
    aead: Aead | undefined,
    keys: readonly Uint8Array[] | undefined,
    random: Random,
    maxDatagramBytes: number,
  ) {
    this.#clusterTag = hashName(cluster, 0);
    this.#aead = aead;
    this.#random = random;
    this.#sealed = new Uint8Array(maxDatagramBytes + 256);
    this.#associated = new Uint8Array(2 + cluster.length + saltBytes);
    this.#associated[0] = formatVersion;
    for (let i = 0; i < cluster.length; i++) this.#associated[2 + i] = cluster.charCodeAt(i);
    this.salt = keys === undefined ? undefined : random.bytes(saltBytes);
    if (keys !== undefined) this.setKeys(keys);
  }

  /** Size of a gossip packet's header in bytes, which is larger with encryption. */
  get headerBytes(): number {
    return this.salt === undefined ? plainHeaderBytes : sealedHeaderBytes;
  }

  /** Size of the packet trailer (the authentication tag). */
  get trailerBytes(): number {
    return this.salt === undefined ? 0 : aeadTagBytes;
  }

  get primaryKeyId(): number {
    return this.#keys[0]?.id ?? 0;
  }

  /** Replaces the cluster's encryption keys. @throws TypeError if this node was started without encryption. */
  setKeys(keys: readonly Uint8Array[]): void {
    const aead = this.#aead;
    const salt = this.salt;
    if (aead === undefined || salt === undefined)
      throw new TypeError("Cannot set gossip keys: this member was started without keys");
    this.#keys = keys.map((key) => ({ id: aead.keyId(key), key }));
    this.#ownKeys = new Map(this.#keys.map(({ id, key }) => [id, this.#ownKeys.get(id) ?? aead.derive(key, salt)]));
    for (const peer of this.#peers.values()) {
      for (const id of peer.keys.keys()) if (!this.#ownKeys.has(id)) peer.keys.delete(id);
    }
  }

  /** Positions the writer at the packet body, reserving space for the header. */
  begin(writer: Writer): void {
    writer.pos = this.headerBytes;
  }

  /** Adds the header and, with keys, encrypts the packet for the receiver. The next call overwrites the result. */
  finish(writer: Writer, receiverSalt: Uint8Array | undefined): Uint8Array {
    const salt = this.salt;
    if (salt === undefined) {
      this.#writeHeader(writer.bytes, 0);
      return writer.bytes.subarray(0, writer.pos);
    }
    const total = writer.pos + aeadTagBytes;
    if (this.#sealed.length < total) this.#sealed = new Uint8Array(total * 2);
    const out = this.#sealed;
    const flags = receiverSalt === undefined ? sealedFlag : sealedFlag | addressedFlag;
    const keyId = this.primaryKeyId;
    const counter = this.#counter++;
    this.#writeHeader(out, flags);
    put32(out, keyIdAt, keyId);
    for (let i = 0; i < saltBytes; i++) out[saltAt + i] = salt[i] as number;
    put48(out, counterAt, counter);
    const key = this.#ownKeys.get(keyId) as PacketKey;
    const plain = writer.bytes.subarray(sealedHeaderBytes, writer.pos);
    key.seal(counter, this.#associatedData(flags, receiverSalt), plain, out, sealedHeaderBytes);
    return out.subarray(0, total);
  }

  /** Verifies and decrypts a packet. Undefined if malformed, not authentic or replayed. */
  open(from: string, bytes: Uint8Array, nowMs: number): Opened | undefined {
    if (bytes.length < plainHeaderBytes || bytes[0] !== formatVersion) return undefined;
    const flags = bytes[1] as number;
    if (flags > 7) return undefined;
    if ((flags & noticeFlag) !== 0) return this.#onNotice(from, bytes, flags, nowMs);
    if (get32(bytes, clusterAt) !== this.#clusterTag) return this.#refuse(from, bytes, Mismatch.cluster, 0, nowMs);
    if (this.salt === undefined) {
      if (flags === 0) return { bytes, start: plainHeaderBytes, peer: undefined, addressed: true };
      const keyId = bytes.length >= keyIdAt + 4 ? get32(bytes, keyIdAt) >>> 0 : 0;
      return this.#refuse(from, bytes, Mismatch.key, keyId, nowMs);
    }
    if ((flags & sealedFlag) === 0) return this.#refuse(from, bytes, Mismatch.key, 0, nowMs);
    if (bytes.length < sealedHeaderBytes + aeadTagBytes) return undefined;
    const keyId = get32(bytes, keyIdAt) >>> 0;
    if (!this.#ownKeys.has(keyId)) return this.#refuse(from, bytes, Mismatch.key, keyId, nowMs);
    return this.#unseal(bytes, flags, keyId);
  }

  #unseal(bytes: Uint8Array, flags: number, keyId: number): Opened | undefined {
    const index = saltIndex(bytes, saltAt);
    let peer = this.#peers.get(index);
    if (peer !== undefined && !hasSalt(bytes, peer.salt)) return undefined;
    const key = this.#keyOf(peer, keyId, bytes);
    if (key === undefined) return undefined;
    const counter = get48(bytes, counterAt);
    const addressed = (flags & addressedFlag) !== 0;
    const associated = this.#associatedData(flags, addressed ? this.salt : undefined);
    const body = key.open(counter, associated, bytes.subarray(sealedHeaderBytes));
    if (body === undefined) return undefined;
    if (peer === undefined) {
      peer = newPeer(new Uint8Array(bytes.subarray(saltAt, saltAt + saltBytes)), this.#forgotten.get(index));
      peer.keys.set(keyId, key);
      this.#peers.set(index, peer);
      this.#addUnnamed(peer);
    }
    if (!peer.counters.accept(counter)) return undefined;
    if (peer.trusted && addressed) peer.counters.anchor();
    peer.lastKeyId = keyId;
    return { bytes: body, start: 0, peer, addressed };
  }

  /** Returns the key that decrypts this sender's packets, derived from the cluster key and its salt on first use. */
  #keyOf(peer: Peer | undefined, keyId: number, bytes: Uint8Array): PacketKey | undefined {
    const known = peer?.keys.get(keyId);
    if (known !== undefined) return known;
    const clusterKey = this.#keys.find(({ id }) => id === keyId);
    if (clusterKey === undefined || this.#aead === undefined) return undefined;
    const key = this.#aead.derive(clusterKey.key, new Uint8Array(bytes.subarray(saltAt, saltAt + saltBytes)));
    peer?.keys.set(keyId, key);
    return key;
  }

  /** Exempts the sender with this encryption salt from replay checks: a trusted peer lists it as a member. */
  trustSalt(salt: Uint8Array): void {
    if (this.salt === undefined) return;
    const index = saltIndex(salt, 0);
    let peer = this.#peers.get(index);
    if (peer === undefined) {
      peer = newPeer(salt, this.#forgotten.get(index));
      this.#peers.set(index, peer);
    }
    this.#removeUnnamed(peer);
    peer.trusted = true;
    peer.challenge = undefined;
  }

  /**
   * Forgets the packet sender with this encryption salt, after its member restarted or was removed. Later packets with
   * the salt are treated as possible replays.
   */
  forgetSalt(salt: Uint8Array): void {
    const index = saltIndex(salt, 0);
    const peer = this.#peers.get(index);
    if (peer === undefined) return;
    this.#peers.delete(index);
    this.#removeUnnamed(peer);
    const forgotten = this.#forgotten;
    forgotten.delete(index); // so that it moves to the end
    forgotten.set(index, peer.counters.highest);
    if (forgotten.size > maxForgottenPeers) forgotten.delete(forgotten.keys().next().value as number);
  }

  peerOf(salt: Uint8Array): Peer | undefined {
    return this.#peers.get(saltIndex(salt, 0));
  }

  #addUnnamed(peer: Peer): void {
    if (this.#unnamed.length === maxUnnamedPeers) {
      const evicted = this.#unnamed[this.#random.u32() % maxUnnamedPeers] as Peer;
      this.#removeUnnamed(evicted);
      this.#peers.delete(saltIndex(evicted.salt, 0));
    }
    peer.unnamedIndex = this.#unnamed.length;
    this.#unnamed.push(peer);
  }

  #removeUnnamed(peer: Peer): void {
    if (peer.unnamedIndex < 0) return;
    const last = this.#unnamed.pop() as Peer;
    if (last !== peer) {
      this.#unnamed[peer.unnamedIndex] = last;
      last.unnamedIndex = peer.unnamedIndex;
    }
    peer.unnamedIndex = -1;
  }

  #associatedData(flags: number, receiverSalt: Uint8Array = noSalt): Uint8Array {
    const data = this.#associated;
    data[1] = flags;
    const at = data.length - saltBytes;
    for (let i = 0; i < saltBytes; i++) data[at + i] = receiverSalt[i] as number;
    return data;
  }

  #writeHeader(out: Uint8Array, flags: number): void {
    out[0] = formatVersion;
    out[1] = flags;
    put32(out, clusterAt, this.#clusterTag);
  }

  /** Rejects a packet with an unknown encryption key or another cluster's name, with a rate-limited error reply. */
  #refuse(from: string, bytes: Uint8Array, reason: number, keyId: number, nowMs: number): Opened {
    let notice: Uint8Array | undefined;
    if (bytes.length >= noticeBytes && nowMs - this.#lastNoticeMs >= mismatchEventPeriodMs / 10) {
      this.#lastNoticeMs = nowMs;
      notice = new Uint8Array(noticeBytes);
      this.#writeHeader(notice, noticeFlag);
      notice[reasonAt] = reason;
      put32(notice, noticeKeyIdAt, keyId);
    }
    return { notice, event: this.#mayEmitEvent(nowMs) ? mismatchEvent(reason, from, keyId) : undefined };
  }

  #onNotice(from: string, bytes: Uint8Array, flags: number, nowMs: number): Opened | undefined {
    if (flags !== noticeFlag || bytes.length !== noticeBytes || !this.#mayEmitEvent(nowMs)) return undefined;
    const keyId = get32(bytes, noticeKeyIdAt) >>> 0;
    return { notice: undefined, event: mismatchEvent(bytes[reasonAt] as number, from, keyId) };
  }

  #mayEmitEvent(nowMs: number): boolean {
    if (nowMs - this.#lastEventMs < mismatchEventPeriodMs) return false;
    this.#lastEventMs = nowMs;
    return true;
  }
}

function mismatchEvent(reason: number, from: string, keyId: number): GossipEvent {
  return reason === Mismatch.key ? { type: "keyMismatch", from, keyId } : { type: "clusterMismatch", from };
}

function newPeer(salt: Uint8Array, lastCounter: number | undefined): Peer {
  return {
    salt,
    counters: new SeenCounters(lastCounter),
    keys: new Map(),
    trusted: false,
    challenge: undefined,
    lastKeyId: 0,
    unnamedIndex: -1,
  };
}

/** Returns the map key of a packet sender: 48 bits of its encryption salt. A later sender with that key is ignored. */
function saltIndex(bytes: Uint8Array, at: number): number {
  return get48(bytes, at);
}

/** Whether the header of the encrypted packet `bytes` contains this sender salt. */
function hasSalt(bytes: Uint8Array, salt: Uint8Array): boolean {
  for (let i = 0; i < saltBytes; i++) if (salt[i] !== bytes[saltAt + i]) return false;
  return true;
}

function get48(b: Uint8Array, at: number): number {
  return (get32(b, at) >>> 0) + ((b[at + 4] as number) | ((b[at + 5] as number) << 8)) * 2 ** 32;
}

function put48(b: Uint8Array, at: number, v: number): void {
  put32(b, at, v >>> 0);
  const high = Math.floor(v / 2 ** 32);
  b[at + 4] = high;
  b[at + 5] = high >>> 8;
}
