import type { Random } from "@pipit/core";
import { getOrInsert, startPeerTimeout } from "@pipit/core/internal";
import type { Clock } from "@pipit/registry";
import { backoffMs } from "./backoff.ts";
import { type EntrySession, type RegistryDriver, RegistryRefusal, type RemoteEntry } from "./driver.ts";
import { EntrySlot, type WriteListener } from "./entry-slot.ts";

/** Timeout of {@link EntryReconciler.close}, in ms. If the server is unreachable, the entries expire by TTL. */
const closeTimeoutMs = 2_000;

/** Options of {@link EntryReconciler}. */
export interface EntryReconcilerOptions {
  readonly openSession: NonNullable<RegistryDriver["openSession"]>;
  readonly clock: Clock;
  readonly random: Random;
  /** Interval for verifying that the registry server still has all of this process's instances, in milliseconds. */
  readonly checkMs: number;
  /** Called when a write has failed for the `count`th consecutive time. The write is retried. */
  readonly onFailed: (error: unknown, count: number) => void;
  /** Called when all entries are written again after a failure. */
  readonly onRecovered: () => void;
}

/**
 * Reconciles this process's entries with the server. Each {@link EntrySlot} says which step its entry needs, and the
 * reconciler takes those steps, one at a time. The states:
 *
 * - `idle`: the server has all changes. A change, the end of the session or a periodic check starts a run. The check
 *   finds entries lost to a deletion or a restored backup.
 * - `running`: passes over all slots until none needs another pass. After a failed pass it backs off, until the next
 *   change at the latest.
 * - `closed`, from either state.
 */
export class EntryReconciler {
  readonly #options: EntryReconcilerOptions;
  readonly #slots = new Map<string, EntrySlot>();
  #state: "idle" | "running" | "closed" = "idle";
  /** Opened by the first put that needs it. */
  #session: EntrySession | undefined;
  /** The number of consecutive failed passes. */
  #failures = 0;
  #endBackoff: (() => void) | undefined;
  #cancelCheck: (() => void) | undefined;

  constructor(options: EntryReconcilerOptions) {
    this.#options = options;
  }

  /**
   * Writes a new instance's entry to the registry server, retrying for up to `timeoutMs`.
   * @throws the last error, after which the entry is no longer written
   */
  add(key: string, entry: RemoteEntry, timeoutMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      let lastError: unknown = new Error(`No answer within ${timeoutMs / 1_000} s from the registry`);
      const giveUp = (error: unknown): void => {
        cancel();
        if (this.#slots.get(key)?.wanted === entry) void this.set(key, undefined);
        reject(error);
      };
      const cancel = startPeerTimeout(this.#options.clock, timeoutMs, () => giveUp(lastError));
      const afterTry = (error?: unknown): void => {
        if (error === undefined) {
          cancel();
          return resolve();
        }
        lastError = error;
        if (error instanceof RegistryRefusal || this.#isClosed) giveUp(error);
        else this.#slots.get(key)?.listen(afterTry);
      };
      this.want(key, entry, afterTry);
    });
  }

  /** Writes or removes an entry. Resolves after one attempt, with its error if any; retries in the background. */
  set(key: string, entry: RemoteEntry | undefined): Promise<unknown> {
    return new Promise((resolve) => this.want(key, entry, resolve));
  }

  /** Removes all entries, by ending the session. */
  async close(): Promise<void> {
    this.#state = "closed";
    this.#endBackoff?.();
    this.#cancelCheck?.();
    for (const slot of this.#slots.values()) slot.notifyFailed(closedError());
    this.#slots.clear();
    const session = this.#session;
    if (session === undefined) return;
    await new Promise<void>((resolve) => {
      const cancel = this.#options.clock.after(closeTimeoutMs, resolve);
      session.close().then(resolve, resolve).finally(cancel);
    });
  }

  get #isClosed(): boolean {
    return this.#state === "closed";
  }

  /** Like {@link set}, but calls `listener` synchronously when the attempt ends. */
  want(key: string, entry: RemoteEntry | undefined, listener: WriteListener): void {
    getOrInsert(this.#slots, key, () => new EntrySlot()).want(entry, listener);
    this.#endBackoff?.();
    this.#scheduleCheck();
    void this.#run();
  }

  // Running.

  async #run(): Promise<void> {
    if (this.#state !== "idle") return;
    this.#state = "running";
    const { random, onFailed, onRecovered } = this.#options;
    while (!this.#isClosed && this.#slots.size > 0) {
      const error = await this.#pass();
      if (this.#isClosed) return;
      if (error !== undefined) {
        this.#failures += 1;
        onFailed(error, this.#failures);
        await this.#backOff(backoffMs(this.#failures, random, error));
        continue;
      }
      if (this.#failures > 0) onRecovered();
      this.#failures = 0;
      if (!this.#some((slot) => slot.needsPass)) break;
    }
    if (!this.#isClosed) this.#state = "idle";
  }

  /** Takes the steps of each slot. Returns the error if a write failed. */
  async #pass(): Promise<unknown> {
    let refusal: unknown;
    let hasFailedCleanUp = false;
    for (const [key, slot] of this.#slots) {
      const write = slot.step;
      try {
        if (write.type === "put") await this.#put(slot, write.entry);
        else if (write.type === "remove") await this.#remove(slot, write.entry);
      } catch (thrown) {
        const error = thrown ?? new Error("The registry driver failed without an error");
        if (!(error instanceof RegistryRefusal)) slot.hasLostWrite = true;
        // Only the refusal of one entry lets the pass go on. After any other error, the next write would fail too.
        if (!(error instanceof RegistryRefusal) || this.#session === undefined) {
          for (const each of this.#slots.values()) each.notifyFailed(error);
          return error;
        }
        slot.notifyFailed(error);
        refusal = error;
      }

      // Decided anew, since a refusal makes `add` release its entry.
      const cleanUp = slot.step;
      if (cleanUp.type === "undo") {
        await cleanUp.undo().catch(() => {});
        slot.onRemoved();
      } else if (cleanUp.type === "remove unconfirmed") {
        // After one has failed, the next would probably time out too, so it must not delay a write.
        const mustYield = hasFailedCleanUp && this.#some((each) => each.isAwaited);
        if (!mustYield && !(await this.#removeUnconfirmed(slot, cleanUp.entry))) hasFailedCleanUp = true;
      }

      slot.notifyWritten();
      if (slot.step.type === "forget") this.#slots.delete(key);
    }
    return refusal;
  }

  #backOff(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const cancel = this.#options.clock.after(ms, resolve);
      this.#endBackoff = () => {
        cancel();
        resolve();
      };
    });
  }

  #some(matches: (slot: EntrySlot) => boolean): boolean {
    return [...this.#slots.values()].some(matches);
  }

  // The steps.

  async #put(slot: EntrySlot, entry: RemoteEntry): Promise<void> {
    slot.beginPut();
    const session = await this.#openSession();
    slot.onSent(entry);
    try {
      await session.put(entry);
    } catch (error) {
      if (error instanceof RegistryRefusal) await this.#putLastAccepted(slot, entry);
      throw error;
    } finally {
      if (session !== this.#session) slot.onLate(async () => session.remove(entry));
    }
    slot.onStored(entry);
  }

  /**
   * Writes the last accepted values with the flag of a refused entry, so that a bad update can neither prevent a drain
   * nor keep a lost entry from being restored.
   */
  async #putLastAccepted(slot: EntrySlot, { instance, draining }: RemoteEntry): Promise<void> {
    const { stored, lastAccepted } = slot;
    if (lastAccepted === undefined || lastAccepted.instance === instance || stored?.draining === draining) return;
    const entry = { ...lastAccepted, draining };
    await this.#session?.put(entry);
    if (slot.stored === stored) slot.onStored(entry);
  }

  async #remove(slot: EntrySlot, entry: RemoteEntry): Promise<void> {
    await this.#session?.remove(entry);
    slot.onRemoved();
  }

  /**
   * The entry may never have existed, so a failure fails no other write. Returns false if a later pass must try again.
   */
  async #removeUnconfirmed(slot: EntrySlot, entry: RemoteEntry): Promise<boolean> {
    try {
      await this.#session?.remove(entry);
    } catch (error) {
      // A process without permission would otherwise repeat one removal for each of its refused registrations.
      if (slot.hasLostWrite || !(error instanceof RegistryRefusal)) return false;
    }
    slot.onRemoved();
    return true;
  }

  // The session and the checks.

  async #openSession(): Promise<EntrySession> {
    if (this.#session !== undefined) return this.#session;
    const session = await this.#options.openSession();
    if (this.#isClosed) {
      await session.close();
      throw closedError();
    }
    this.#session = session;
    const onEnded = (): void => {
      if (this.#session !== session) return;
      this.#session = undefined;
      for (const slot of this.#slots.values()) slot.onSessionEnded();
      void this.#run();
    };
    session.ended.then(onEnded, onEnded);
    return session;
  }

  /** The checks keep their own pace, so that neither frequent nor failing writes postpone them. */
  #scheduleCheck(): void {
    if (this.#isClosed || this.#slots.size === 0) return;
    this.#cancelCheck ??= this.#options.clock.after(this.#options.checkMs, () => {
      this.#cancelCheck = undefined;
      void this.#check();
    });
  }

  async #check(): Promise<void> {
    const session = this.#session;
    for (const slot of this.#slots.values()) {
      const { stored } = slot;
      if (stored === undefined || session === undefined) continue;
      // Ignore an unreachable server: session renewal detects an expired session.
      const isThere = await (async () => session.has?.(stored))().catch(() => true);
      if (isThere === false) slot.onMissing(stored);
    }
    this.#scheduleCheck();
    void this.#run();
  }
}

function closedError(): Error {
  return new Error("The registry was closed");
}
