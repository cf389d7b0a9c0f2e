import { systemClock } from "@pipit/core";
import { envelopePrefixBytes, writeEnvelopePrefix } from "../../rules/envelope.ts";
import type { Exchange } from "../exchange/exchange.ts";
import { byteLengthOf, type EncodedMessage, writeMessage } from "./encoded-message.ts";

/** A batch is written once it has this many bytes, so that the exchange can apply backpressure. */
const maxBatchBytes = 16 * 1024;

interface Envelope {
  readonly flags: number;
  readonly message: EncodedMessage;
  readonly size: number;
}

/**
 * Writes the envelopes of a response body. If the exchange has costly writes, the envelopes that follow a tick's first
 * one are written together at the end of that tick. They are not late, since node:http corks its socket until then.
 */
export class EnvelopeWriter {
  readonly #exchange: Exchange;
  readonly #isBase64: boolean;
  #batch: Envelope[] = [];
  #batchBytes = 0;
  #isBatching = false;

  constructor(exchange: Exchange, isBase64: boolean) {
    this.#exchange = exchange;
    this.#isBase64 = isBase64;
  }

  write(flags: number, message: EncodedMessage): void {
    this.#add(flags, message);
    if (this.#isBatching && this.#batchBytes < maxBatchBytes) return;
    // Before the write, so that the batch is ready when node:http uncorks.
    if (!this.#isBatching && this.#exchange.hasCostlyWrites) this.#beginBatch();
    this.#exchange.write(this.#take());
  }

  /** Writes the last envelope, and completes the response. */
  end(flags: number, message: EncodedMessage): void {
    this.#add(flags, message);
    this.#exchange.end(this.#take());
  }

  #beginBatch(): void {
    this.#isBatching = true;
    systemClock.soon(() => {
      this.#isBatching = false;
      if (this.#batchBytes > 0) this.#exchange.write(this.#take());
    });
  }

  #add(flags: number, message: EncodedMessage): void {
    const size = byteLengthOf(message);
    this.#batch.push({ flags, message, size });
    this.#batchBytes += envelopePrefixBytes + size;
  }

  /** Encodes text straight into the result. In a broadcast, a second buffer each would cause major garbage collections. */
  #take(): Uint8Array {
    const bytes = new Uint8Array(this.#batchBytes);
    const buffer = Buffer.from(bytes.buffer);
    let offset = 0;
    for (const { flags, message, size } of this.#batch) {
      writeEnvelopePrefix(bytes, offset, flags, size);
      writeMessage(buffer, offset + envelopePrefixBytes, message);
      offset += envelopePrefixBytes + size;
    }
    this.#batch = [];
    this.#batchBytes = 0;
    return this.#isBase64 ? Buffer.from(buffer.toString("base64")) : bytes;
  }
}
