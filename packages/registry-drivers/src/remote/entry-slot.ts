import type { RemoteEntry } from "./driver.ts";

type ServerCopy =
  | { readonly state: "absent" }
  | { readonly state: "unconfirmed"; readonly sent: RemoteEntry }
  | { readonly state: "confirmed"; readonly sent: RemoteEntry; readonly stored: RemoteEntry }
  | { readonly state: "late"; readonly undo: () => Promise<void> };

/** What brings the server's copy closer to the wanted entry. */
export type SlotStep =
  | { readonly type: "put" | "remove" | "remove unconfirmed"; readonly entry: RemoteEntry }
  | { readonly type: "undo"; readonly undo: () => Promise<void> }
  | { readonly type: "keep" | "forget" };

/** Learns how an attempt to write a change has ended. `error` is undefined if the server has the change. */
export type WriteListener = (error?: unknown) => void;

/**
 * One registration: the entry that this process wants, what it knows of the server's copy, and who waits for a write.
 * It performs no I/O. A wanted entry is `put` until the server has confirmed it. The states of the copy, and the
 * {@link step} for each once the registration is released:
 *
 * - `absent`: not sent in this session, or removed. Step: `forget`.
 * - `unconfirmed`: sent, but the put is open or has failed, or a check did not find it. Step: `remove unconfirmed`.
 * - `confirmed`: the server has accepted a put, perhaps of an earlier value. Step: `remove`.
 * - `late`: the last put outlasted its session, and may still take effect. Step: `undo`.
 */
export class EntrySlot {
  /** Undefined once the registration is released. */
  #wanted: RemoteEntry | undefined = undefined;
  #copy: ServerCopy = { state: "absent" };
  /** The listeners of the changes that the latest put carries. */
  readonly #inPut: WriteListener[] = [];
  /** The listeners of later changes. */
  readonly #queued: WriteListener[] = [];
  /** Whether a write has ever failed without a refusal, and so may have taken effect. */
  hasLostWrite = false;
  /** The latest entry that the server has accepted, even if it has lost it since. */
  lastAccepted: RemoteEntry | undefined = undefined;

  get step(): SlotStep {
    const wanted = this.#wanted;
    const copy = this.#copy;
    if (wanted !== undefined) return wanted === this.stored ? { type: "keep" } : { type: "put", entry: wanted };
    switch (copy.state) {
      case "absent":
        return { type: "forget" };
      case "unconfirmed":
        return { type: "remove unconfirmed", entry: copy.sent };
      case "confirmed":
        return { type: "remove", entry: copy.stored };
      case "late":
        return { type: "undo", undo: copy.undo };
      default:
        return copy satisfies never;
    }
  }

  get wanted(): RemoteEntry | undefined {
    return this.#wanted;
  }

  /** The entry that the server has confirmed. */
  get stored(): RemoteEntry | undefined {
    return this.#copy.state === "confirmed" ? this.#copy.stored : undefined;
  }

  /** Whether the step is `put` or `remove`. The others only clean up, and no caller learns of their failure. */
  get needsWrite(): boolean {
    return this.#wanted !== this.stored;
  }

  /** Whether a pass must visit the slot. A release that needs no write still has a caller who waits. */
  get needsPass(): boolean {
    return this.needsWrite || this.#queued.length > 0;
  }

  /** Whether a caller waits for a write. A refused write may stay pending for good, but has no such caller. */
  get isAwaited(): boolean {
    return this.needsWrite && this.#inPut.length + this.#queued.length > 0;
  }

  // The callers.

  want(entry: RemoteEntry | undefined, listener: WriteListener): void {
    this.#wanted = entry;
    this.listen(listener);
  }

  listen(listener: WriteListener): void {
    this.#queued.push(listener);
  }

  /** Notes that a put of the wanted entry begins, which carries all changes until now. */
  beginPut(): void {
    this.#inPut.push(...this.#queued.splice(0));
  }

  /** Notifies those whose change is written. Changes may arrive faster than that, so none waits for a later one. */
  notifyWritten(): void {
    if (!this.needsWrite) for (const listener of this.#takeListeners()) listener();
    else if (this.stored !== undefined) for (const listener of this.#inPut.splice(0)) listener();
  }

  notifyFailed(error: unknown): void {
    for (const listener of this.#takeListeners()) listener(error);
  }

  #takeListeners(): WriteListener[] {
    return [...this.#inPut.splice(0), ...this.#queued.splice(0)];
  }

  // The server's copy.

  /** The server may have the entry from now on, even if the put times out. */
  onSent(sent: RemoteEntry): void {
    const { stored } = this;
    this.#copy = stored === undefined ? { state: "unconfirmed", sent } : { state: "confirmed", sent, stored };
  }

  /** The server has accepted a put. That counts for nothing if the session has ended since {@link onSent}. */
  onStored(stored: RemoteEntry): void {
    this.lastAccepted = stored;
    if ("sent" in this.#copy) this.#copy = { state: "confirmed", sent: this.#copy.sent, stored };
  }

  /** ZooKeeper's client finishes a late put in the next session, which does not know of it. Only `undo` removes it. */
  onLate(undo: () => Promise<void>): void {
    this.#copy = { state: "late", undo };
  }

  /** A check has not found `entry`. That counts for nothing if another entry has been stored since. */
  onMissing(entry: RemoteEntry): void {
    const copy = this.#copy;
    if (copy.state === "confirmed" && copy.stored === entry) this.#copy = { state: "unconfirmed", sent: copy.sent };
  }

  onRemoved(): void {
    this.#copy = { state: "absent" };
  }

  onSessionEnded(): void {
    if (this.#copy.state !== "late") this.#copy = { state: "absent" };
  }
}
