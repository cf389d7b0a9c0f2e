/**
 * Replay protection for encrypted clusters. An authentic packet with an unknown salt may be a replay, so only its
 * challenges and echoes are read until the sender echoes a fresh challenge. (`envelope.ts` trusts gossiped salts.) To
 * prevent amplification attacks, a datagram to an untrusted sender is never larger than its request.
 */
import { type Reader, sameBytes, type Writer } from "../wire/bytes.ts";
import { type Peer, saltBytes } from "../wire/envelope.ts";
import { MessageType, beginMessage, endMessage } from "../wire/messages.ts";
import type { Node } from "../node/node.ts";
import type { Packet } from "../wire/packet.ts";

/** An encrypted packet that may be a replay: its sender is unverified, or it is not bound to this receiving process. */
export interface UntrustedPacket extends Packet {
  readonly peer: Peer;
  /** Whether the packet was encrypted for this very process, so it cannot be a replay of a packet sent to another. */
  readonly addressed: boolean;
}

export interface TrustEvents {
  /** Handles an encrypted packet's messages once its sender has echoed this node's nonce, which rules out a replay. */
  trusted(reader: Reader, packet: Packet): void;
  /** Resends a pending TCP request after the anti-replay handshake, since peers ignore a new sender's first one. */
  resume(writer: Writer, to: string): void;
  /** Resends a pending UDP ping after the anti-replay handshake, since peers ignore a new sender's first one. */
  pingAgain(writer: Writer, salt: Uint8Array): void;
}

export class Trust {
  readonly #node: Node;
  readonly #events: TrustEvents;
  /** The latest nonce sent to an unidentified peer. A reply that echoes the nonce cannot be a replay attack. */
  #openChallenge: Uint8Array | undefined;

  constructor(node: Node, events: TrustEvents) {
    this.#node = node;
    this.#events = events;
  }

  /** Handles an encrypted packet that may be a replay: accepts it if it echoes this node's nonce, else sends one. */
  onUntrusted(reader: Reader, packet: UntrustedPacket): void {
    let theirChallenge: Uint8Array | undefined;
    while (reader.left > 0) {
      const type = reader.u8();
      const length = reader.u16();
      const at = reader.pos;
      reader.skip(length);
      if (!reader.ok) return;
      if (type === MessageType.challenge && length === saltBytes)
        theirChallenge = new Uint8Array(reader.bytes.subarray(at, at + length));
      if (type !== MessageType.echo || !packet.addressed) continue;
      if (!this.#acceptEcho(packet.peer, reader.bytes.subarray(at, at + length))) continue;
      if (theirChallenge !== undefined) this.#answer(theirChallenge, packet, packet.peer.salt);
      this.#events.trusted(reader, packet);
      return;
    }
    this.#node.stats.packetsDropped++;
    this.#challenge(packet, theirChallenge);
  }

  #acceptEcho(peer: Peer, echo: Uint8Array): boolean {
    if (!sameBytes(echo, peer.challenge) && !sameBytes(echo, this.#openChallenge)) return false;
    peer.challenge = undefined;
    peer.trusted = true;
    peer.counters.anchor();
    return true;
  }

  #challenge({ peer, from, byStream, receivedBytes }: UntrustedPacket, theirChallenge: Uint8Array | undefined): void {
    const node = this.#node;
    const writer = byStream ? node.beginStream() : node.beginDatagram();
    if (theirChallenge !== undefined) writeBlob(writer, MessageType.echo, theirChallenge);
    // Challenge a trusted sender too: it then repeats its request in a packet addressed to this process.
    peer.challenge ??= node.random.bytes(saltBytes);
    writeBlob(writer, MessageType.challenge, peer.challenge);
    if (byStream) node.endStream(from, peer.salt, false);
    else if (writer.pos + node.envelope.trailerBytes <= receivedBytes)
      node.endDatagramWithoutBroadcasts(from, peer.salt);
  }

  /** Adds a random nonce to an encrypted request to a new peer (no `salt`). Its echo proves the reply is no replay. */
  writeChallenge(writer: Writer, salt: Uint8Array | undefined): void {
    const node = this.#node;
    if (node.envelope.salt === undefined || salt !== undefined) return;
    this.#openChallenge = node.random.bytes(saltBytes);
    writeBlob(writer, MessageType.challenge, this.#openChallenge);
  }

  /** Sends back the random nonce that a peer sent, to prove that this node's packets are live rather than replayed. */
  onChallenge(reader: Reader, packet: Packet): void {
    if (packet.salt === undefined || reader.left !== saltBytes) return;
    this.#answer(new Uint8Array(reader.view(saltBytes)), packet, packet.salt);
  }

  #answer(challenge: Uint8Array, { from, byStream }: Packet, salt: Uint8Array): void {
    const node = this.#node;
    const writer = byStream ? node.beginStream() : node.beginDatagram();
    writeBlob(writer, MessageType.echo, challenge);
    if (byStream) {
      this.#events.resume(writer, from);
      node.endStream(from, salt, false);
      return;
    }
    this.#events.pingAgain(writer, salt);
    node.endDatagramWithoutBroadcasts(from, salt);
  }
}

function writeBlob(writer: Writer, type: number, bytes: Uint8Array): void {
  const start = beginMessage(writer, type);
  writer.raw(bytes);
  endMessage(writer, start);
}
