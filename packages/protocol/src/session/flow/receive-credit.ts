import { type MemoryAccount, ProtocolFault } from "@pipit/connection/unstable";
import { initialCreditBytes } from "../frames/constants.ts";

/**
 * The connection credit that a receiver has given (specification, "Offers and demands"). It is renewed on receipt, but
 * only as far as memory is set aside for it. So the receiver never needs to stop reading, and progress does not depend
 * on credit: without any, the sender offers its messages.
 */
export class ReceiveCredit {
  readonly #memory: MemoryAccount;
  readonly #maxBytes: number;
  readonly #startBytes: number;
  /** The credit that the peer should have while memory is plentiful. It grows when the peer runs out. */
  #windowBytes: number;
  #bytes: number = initialCreditBytes;

  /** @param maxBytes the connection window. A client gives all of it at once, and a server as it is needed */
  constructor(memory: MemoryAccount, maxBytes: number, side: "client" | "server") {
    this.#memory = memory;
    this.#maxBytes = maxBytes;
    this.#startBytes = this.#windowBytes = side === "client" ? maxBytes : initialCreditBytes;
    memory.maxUnreadBytes = maxBytes;
  }

  /** The credit that the peer has not used yet. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Counts a message that the peer has sent with credit. @throws ProtocolFault if it had too little */
  take(bytes: number): void {
    if (bytes > this.#bytes) throw new ProtocolFault("Message exceeds the connection's flow-control window");
    this.#bytes -= bytes;
  }

  /** Enlarges the window because the peer had to offer a message. For streams it doubles, as they wait without limit. */
  onOffer(bytes: number, isItem: boolean): void {
    this.#windowBytes = Math.min(this.#maxBytes, this.#windowBytes * (isItem ? 2 : 1) + 2 * bytes);
  }

  /** Takes back credit that the peer does not need. @throws ProtocolFault if it has less */
  onReturn(bytes: number): void {
    this.take(bytes);
    this.#windowBytes = this.#startBytes;
  }

  /**
   * Returns the credit to send now, or 0.
   *
   * @param begunBytes the long messages that have used credit, and are still arriving
   * @param itemBytes the items that are arriving or unread
   */
  renew(begunBytes: number, itemBytes: number): number {
    const memory = this.#memory;
    const usableBytes = this.#bytes + begunBytes;
    let more = 0;
    if (usableBytes * 4 <= this.#windowBytes * 3 && !memory.isExhausted && !memory.exceedsUnread(1)) {
      const lendableBytes = initialCreditBytes + Math.max(0, memory.lendableBytes);
      const target = Math.floor(Math.min(this.#windowBytes, this.#maxBytes - itemBytes, lendableBytes));
      if ((target - usableBytes) * 4 >= Math.max(target, initialCreditBytes)) more = target - usableBytes;
    }
    this.#bytes += more;
    memory.lend(Math.max(0, usableBytes + more - initialCreditBytes));
    return more;
  }
}
