import { initialCreditBytes } from "../frames/constants.ts";
import { checkCredit } from "./flow-control.ts";

/** The most bytes of demanded items that wait for a grant. A peer that demands but never grants gets no more. */
const maxDemandedBytes = 16 * 1024 * 1024;

/** The part of a stream's state that {@link SendCredit} uses. */
export interface SendingStream {
  /** Whether the peer has demanded the stream's next item. */
  mustSend: boolean;
  /** The stream's item that is encoded, but has neither used credit nor got a grant. */
  unpaid: { readonly bytes: number; readonly wasDemanded: boolean } | undefined;
}

/**
 * The sender's connection credit (specification, "Offers and demands"). A message that the credit does not cover is
 * offered instead. Once the offered items amount to the credit, only demanded items are produced.
 */
export class SendCredit {
  /** Whether the peer's preface has arrived. Until then, a message without credit can be neither sent nor offered. */
  isKnown = false;
  #bytes: number = initialCreditBytes;
  #unpaidBytes = 0;
  #unpaidDemandedBytes = 0;

  /** Whether a stream may produce an item. */
  maySend(stream: SendingStream): boolean {
    return this.#isOpen() || (stream.mustSend && this.#takesDemanded());
  }

  covers(bytes: number): boolean {
    return bytes <= this.#bytes;
  }

  /** Uses credit for a message. Returns false, and uses none, if there is not enough. */
  trySpend(bytes: number): boolean {
    if (bytes > this.#bytes) return false;
    this.#bytes -= bytes;
    return true;
  }

  /** Adds the peer's credit. Returns whether that unblocks streams. @throws ProtocolFault on overflow */
  add(bytes: number): boolean {
    checkCredit(this.#bytes, bytes);
    const wasOpen = this.#isOpen();
    this.#bytes += bytes;
    return !wasOpen && this.#isOpen();
  }

  /** Gives up the credit beyond the initial amount. Returns how much that is. */
  takeSurplus(): number {
    if (this.#bytes <= initialCreditBytes || this.#unpaidBytes > 0) return 0;
    const surplus = this.#bytes - initialCreditBytes;
    this.#bytes = initialCreditBytes;
    return surplus;
  }

  /** Counts an item that is offered, or waits to be compressed or sent, until {@link settle}. */
  hold(stream: SendingStream, bytes: number): void {
    stream.unpaid = { bytes, wasDemanded: stream.mustSend };
    if (stream.mustSend) this.#unpaidDemandedBytes += bytes;
    else this.#unpaidBytes += bytes;
  }

  /** A stream's item has used credit, has got a grant, or was dropped. Returns whether that may unblock streams. */
  settle(stream: SendingStream): boolean {
    const { unpaid } = stream;
    if (unpaid === undefined) return false;
    const wasOpen = unpaid.wasDemanded ? this.#takesDemanded() : this.#isOpen();
    stream.unpaid = undefined;
    if (unpaid.wasDemanded) this.#unpaidDemandedBytes -= unpaid.bytes;
    else this.#unpaidBytes -= unpaid.bytes;
    return !wasOpen && (unpaid.wasDemanded ? this.#takesDemanded() : this.#isOpen());
  }

  #isOpen(): boolean {
    return this.#bytes > this.#unpaidBytes;
  }

  #takesDemanded(): boolean {
    return this.#unpaidDemandedBytes < maxDemandedBytes;
  }
}
