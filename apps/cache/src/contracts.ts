import { type Infer, nullable, service, string, struct, uint, unary } from "pipit";

/** A value and the write that made it. What was never written is null, by write 0. */
export const Entry = struct({ value: nullable(string), version: uint });
export type Entry = Infer<typeof Entry>;

/** A write that was committed. Versions count the writes of all keys, without a gap. */
export const Change = struct({ key: string, version: uint });
export type Change = Infer<typeof Change>;

/** What users call, at any node. */
export const Cache = service("cache.Cache", {
  get: unary(struct({ key: string }), Entry, { idempotency: "safe" }),
  /**
   * Replies when no node can return an older value any more.
   * Not `idempotent`: a retry would get a new version, and undo what was written since the first attempt.
   */
  put: unary(struct({ key: string, value: string }), Change),
});

/** What the nodes call. */
export const Peer = service("cache.Peer", {
  /** The owner's value, which is at least as new as all writes up to `since`. */
  load: unary(struct({ key: string, since: uint }), Entry, { idempotency: "safe" }),
  /** Drops a key. Replies with the holder of the lease that no longer has an older value. */
  drop: unary(Change, struct({ holder: string }), { idempotency: "idempotent" }),
});

export const Counts = struct({
  /** Reads that the node answered from its memory, and all that it answered. */
  hits: uint,
  reads: uint,
  /** Reads of the database. */
  loads: uint,
});
export type Counts = Infer<typeof Counts>;

/** For the page and the tests. */
export const Control = service("cache.Control", {
  counts: unary(struct({}), Counts, { idempotency: "safe", timeoutMs: 1000 }),
});
