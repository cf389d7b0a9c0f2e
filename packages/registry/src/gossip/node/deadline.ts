import type { HeapEntry } from "@pipit/core/internal";

/** A timer of the core: a callback that runs at the time set in the `DeadlineHeap`. */
export class Deadline implements HeapEntry {
  atMs = 0;
  order = 0;
  slot = -1;
  readonly run: (nowMs: number) => void;
  /**
   * Whether this is a timeout for a peer's response. Such deadlines are postponed after a local stall, because the
   * response may be waiting unread.
   */
  readonly isResponseTimeout: boolean;

  constructor(run: (nowMs: number) => void, isResponseTimeout: boolean) {
    this.run = run;
    this.isResponseTimeout = isResponseTimeout;
  }

  get isSet(): boolean {
    return this.slot >= 0;
  }
}
