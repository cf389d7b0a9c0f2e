import { array, service, string, struct, u32, unary } from "pipit";

export const Shop = service("orms.Shop", {
  /** Inserts an order for an item, and then does what the {@link Director} says. */
  buy: unary(string, string, { idempotency: "once", errors: { soldOut: struct({ by: string }) } }),
  /** Only inserts an order. Its reply has no fields. */
  reserve: unary(string, struct({}), { idempotency: "once" }),
  /** Starts another server on the same pool, with a new store of this kind, and returns its address. */
  open: unary(string, string),
  /**
   * Runs statements outside a `once` call, and returns "done" or "failed". They run `on` "the pool", on "an unguarded
   * transaction", or on the transaction in which the order for an item was last inserted.
   */
  execute: unary(struct({ on: string, statements: array(string) }), string),
  /** The messages that `onError` has got since the last time. */
  takeErrors: unary(struct({}), array(string)),
});

/** A handler's last step. Any other text is SQL, after which the handler asks again. */
export type Ending = "reply" | "large reply" | "declared error" | "not found" | "bug" | "error while writing";

/** Before SQL, makes the handler catch its error. */
export const ignoringErrors = "ignoring errors: ";
/** Before SQL, runs it last before the COMMIT and ignores its error, as happens to a query that was not awaited. */
export const beforeCommit = "before the commit: ";
/** Before SQL, runs it on the transaction after the COMMIT, as an ORM's hook does. */
export const afterCommit = "after the commit: ";
/** Before SQL, runs it through the library's client, outside the call's transaction. */
export const throughDb = "through db: ";

/** The reply of a handler that has run. */
export const reply: RegExp = /^run \d+ of process \d+$/;

/** Runs in the test's process. A handler waits for its answer inside the transaction, so the test can act meanwhile. */
export const Director = service("orms.Director", {
  next: unary(struct({ item: string, step: u32 }), string),
});

/** A megabyte, which is more than MariaDB's BLOB holds. */
export const largeReply: string = "🍵".repeat(250_000);
