import { DeferredItem } from "./deferred-item.ts";
import { checkedNewest } from "../support/newest.ts";
import { rejectCall } from "../errors/reject-call.ts";

/** Receives the events of an {@link ItemStream}. Implemented by the stream's call. */
export interface ItemStreamOwner {
  /** Called when the stream's reader asks for the first item. */
  onStarted?(): void;
  /** Called when the stream's reader asks for an item while the queue is empty, and again if it still waits after one. */
  onWanted?(): void;
  /** Decodes an item that has stayed encoded. Default: its own `decode`. */
  readonly decode?: ((item: DeferredItem) => unknown) | undefined;
  /** Converts an item when it is read. An exception ends the stream, and goes to the reader. */
  readonly convert?: ((item: unknown) => unknown) | undefined;
  /** An item was read or dropped, so its bytes can be returned to the flow control window. */
  onConsumed(bytes: number): void;
  /** Called when the reader stops before the end of the stream. Called at most once, and never after the end. */
  onLeft(): void;
}

type Taker<T> = (result: IteratorResult<T, undefined> | Promise<never>) => void;

type End = { readonly type: "closed" } | { readonly type: "failed"; readonly error: unknown };

/** Consumed items are removed from the queue's array once they number this many and fill at least half of it. */
const cutAfter = 64;

/**
 * A queue of received items, pushed by a connection and read by one `for await` loop. Only flow control bounds it: the
 * sender's window is replenished as items are read. Queued items stay readable after the call has ended.
 */
export class ItemStream<T> implements AsyncIterableIterator<T> {
  readonly #owner: ItemStreamOwner;
  #items: T[] = [];
  #sizes: number[] = [];
  /** How many items at the front of the queue's array have already been read. */
  #taken = 0;
  /** The pending reads of the stream: `next()` calls that wait for an item to arrive. */
  readonly #takers: Taker<T>[] = [];
  #end: End | undefined = undefined;
  #started = false;
  #over = false;
  #aborted = false;
  readonly #newest: number;

  /** Called once, when the stream has ended and its queue is empty. */
  whenRead: (() => void) | undefined = undefined;

  /**
   * Creates an empty stream that reports its reader's progress to `owner`.
   * @param newest most items queued for a slow reader; older items are dropped
   * @throws RangeError unless `newest` is a positive integer or Infinity
   */
  constructor(owner: ItemStreamOwner, newest: number = Infinity) {
    this.#owner = owner;
    this.#newest = checkedNewest(newest);
  }

  /** Number of queued items. */
  get waiting(): number {
    return this.#items.length - this.#taken;
  }

  /** Whether the reader waits for an item. */
  get wanted(): boolean {
    return this.#takers.length > 0;
  }

  push(item: T, bytes: number): void {
    if (this.#over || this.#end !== undefined) {
      this.#owner.onConsumed(bytes);
      return;
    }
    const taker = this.#takers.shift();
    if (taker === undefined) {
      this.#items.push(item);
      this.#sizes.push(bytes);
      if (this.waiting > this.#newest) this.#shift();
      return;
    }
    this.#owner.onConsumed(bytes);
    if (this.wanted) this.#owner.onWanted?.();
    taker(this.#resultOf(item));
  }

  /** Ends the stream after the queued items. */
  close(): void {
    this.#finish({ type: "closed" });
  }

  /** Makes the reader's loop throw `error` after the queued items. */
  fail(error: unknown): void {
    this.#finish({ type: "failed", error });
  }

  /** Makes the reader's loop throw `error` at once, dropping queued items, even if the stream has already ended. */
  abort(error: unknown): void {
    if (this.#over || (this.#end !== undefined && this.waiting === 0)) return;
    this.#aborted = true;
    this.#end = undefined;
    this.#finish({ type: "failed", error });
    this.#drop();
  }

  /** Whether the stream was ended by {@link abort}, which discards any unread items. */
  get aborted(): boolean {
    return this.#aborted;
  }

  /** @internal The flag of Vue's `markRaw`. Through Vue's proxy, methods could not reach private fields. */
  get __v_skip(): boolean {
    return true;
  }

  [Symbol.asyncIterator](): this {
    if (this.#over) throw new TypeError("A stream can be iterated only once");
    return this;
  }

  next(): Promise<IteratorResult<T, undefined>> {
    if (!this.#started) {
      this.#started = true;
      if (!this.#over) this.#owner.onStarted?.();
    }
    if (this.waiting > 0) {
      const item = this.#shift();
      return Promise.resolve(this.#resultOf(item));
    }
    if (this.#over) return Promise.resolve({ value: undefined, done: true });
    if (this.#end !== undefined) return this.#leaveBy(this.#end);
    return new Promise((resolve) => {
      this.#takers.push(resolve);
      this.#owner.onWanted?.();
    });
  }

  return(): Promise<IteratorResult<T, undefined>> {
    if (!this.#over) {
      this.#over = true;
      this.#drop();
      for (const taker of this.#takers.splice(0)) taker({ value: undefined, done: true });
      if (this.#end === undefined) this.#owner.onLeft();
    }
    return Promise.resolve({ value: undefined, done: true });
  }

  throw(error?: unknown): Promise<IteratorResult<T, undefined>> {
    void this.return();
    return Promise.reject(error);
  }

  /** Decodes and converts an item. If it is invalid, the reader gets the error, and the stream ends. */
  #resultOf(item: T): IteratorResult<T, undefined> | Promise<never> {
    const { convert, decode } = this.#owner;
    try {
      const decoded = item instanceof DeferredItem ? (decode === undefined ? item.decode() : decode(item)) : item;
      return { value: (convert === undefined ? decoded : convert(decoded)) as T, done: false };
    } catch (error) {
      void this.return();
      return rejectCall(error);
    }
  }

  #finish(end: End): void {
    if (this.#end !== undefined || this.#over) return;
    this.#end = end;
    const [first, ...rest] = this.#takers.splice(0);
    if (first === undefined) return;
    this.#over = true;
    first(end.type === "failed" ? rejectCall(end.error) : { value: undefined, done: true });
    for (const taker of rest) taker({ value: undefined, done: true });
  }

  #leaveBy(end: End): Promise<IteratorResult<T, undefined>> {
    this.#over = true;
    if (end.type === "failed") return rejectCall(end.error);
    return Promise.resolve({ value: undefined, done: true });
  }

  /** Removes and returns the oldest queued item. */
  #shift(): T {
    const value = this.#items[this.#taken] as T;
    const bytes = this.#sizes[this.#taken] as number;
    this.#items[this.#taken++] = undefined as T;
    if (this.#taken === this.#items.length || (this.#taken >= cutAfter && this.#taken * 2 >= this.#items.length))
      this.#cut();
    this.#owner.onConsumed(bytes);
    this.#notifyRead();
    return value;
  }

  #notifyRead(): void {
    const { whenRead } = this;
    if (whenRead === undefined || this.#end === undefined || this.waiting > 0) return;
    this.whenRead = undefined;
    whenRead();
  }

  #cut(): void {
    this.#items = this.#items.slice(this.#taken);
    this.#sizes = this.#sizes.slice(this.#taken);
    this.#taken = 0;
  }

  #drop(): void {
    let bytes = 0;
    for (let at = this.#taken; at < this.#sizes.length; at++) bytes += this.#sizes[at] as number;
    this.#items = [];
    this.#sizes = [];
    this.#taken = 0;
    if (bytes > 0) this.#owner.onConsumed(bytes);
    this.#notifyRead();
  }
}
