import { BytePool, HeldBytes, MemoryAccount } from "@pipit/connection/unstable";
import type { Clock, SessionLimits } from "@pipit/core";
import type { MemoryPressure } from "../http2/receive-window.ts";

/** Unread DATA of all gRPC connections of the process, for `maxProcessUnreadBytes`. */
const processUnread = new BytePool();

/** The connections with streams that wait for the process's unread data to fall below `maxProcessUnreadBytes`. */
const waiting = new Set<ConnectionMemory>();

/** A gRPC connection's part of the process memory budget, and of `maxProcessUnreadBytes`. */
export class ConnectionMemory extends MemoryAccount implements MemoryPressure {
  readonly #limits: SessionLimits;
  readonly #clock: Clock;
  readonly #unread = new HeldBytes(processUnread);
  #resumes: Set<() => void> | undefined;

  constructor(limits: SessionLimits, side: "client" | "server", clock: Clock) {
    super(limits, side);
    this.#limits = limits;
    this.#clock = clock;
  }

  get isHigh(): boolean {
    return this.isExhausted || this.#exceeds(this.#limits.maxProcessUnreadBytes / 2);
  }

  get isCritical(): boolean {
    return this.#exceeds(this.#limits.maxProcessUnreadBytes + this.limitBytes);
  }

  /** Whether so much is unread that streams must not receive or decompress further long messages. */
  get isFull(): boolean {
    return this.#exceeds(this.#limits.maxProcessUnreadBytes);
  }

  onUnread(bytes: number): void {
    const isLess = bytes < this.#unread.heldBytes;
    this.#unread.change(bytes, 0);
    if (isLess && waiting.size > 0) for (const memory of waiting) memory.#wake();
  }

  /** Runs `resume` once {@link isFull} is false. */
  whenNotFull(resume: () => void): void {
    (this.#resumes ??= new Set()).add(resume);
    waiting.add(this);
  }

  cancelWait(resume: () => void): void {
    this.#resumes?.delete(resume);
  }

  override close(): void {
    super.close();
    waiting.delete(this);
    this.onUnread(0);
    this.#unread.close();
  }

  /**
   * Whether the process has more than `maxBytes` unread, and this connection holds over one stream window of it. A
   * connection that holds less is never slowed down for the sake of other connections.
   */
  #exceeds(maxBytes: number): boolean {
    return processUnread.heldBytes > maxBytes && this.#unread.heldBytes > this.#limits.streamWindowBytes;
  }

  #wake(): void {
    if (this.isFull) return;
    const resumes = this.#resumes ?? [];
    this.#resumes = undefined;
    waiting.delete(this);
    this.#clock.soon(() => {
      for (const resume of resumes) resume();
    });
  }
}
