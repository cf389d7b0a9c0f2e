import { array, type Infer, nullable, serverStream, service, string, struct, uint, unary } from "pipit";

/** A row, and the write that made it. */
export const Row = struct({
  id: string,
  /** Null after the row was deleted. */
  value: nullable(string),
  /** Microseconds since 1970, by the clock of the node that wrote it, and later than all that it had seen. */
  time: uint,
  /** The node that wrote it. */
  node: string,
  /** Checksum of all the above. */
  sum: string,
});
export type Row = Infer<typeof Row>;

/** What users call, at any node. */
export const Store = service("store.Store", {
  get: unary(struct({ id: string }), struct({ value: nullable(string) }), { idempotency: "safe" }),
  /**
   * Replies when this node has it on disk. The others get it after that.
   * Not `idempotent`: a retry would get a new timestamp, and undo what was written since the first attempt.
   */
  put: unary(struct({ id: string, value: nullable(string) }), struct({})),
});

/** A place in a node's stream of changes. The file is named too, since a new one begins again. */
export const Position = struct({ file: string, number: uint });
export type Position = Infer<typeof Position>;

/** Changes of a node's table, in their order. */
export const Batch = struct({ rows: array(Row), next: Position });
export type Batch = Infer<typeof Batch>;

/** What the nodes call. */
export const Sync = service("store.Sync", {
  /**
   * All changes from a place on, and then each when it is made. A row that changed several times comes once.
   * Not a `subscription`, which would end when a shutdown begins: a node uses its grace period to pass on its last writes.
   */
  changes: serverStream(struct({ from: Position }), Batch),
  /** Digests of some buckets of rows. Equal tables have equal ones. */
  digests: unary(struct({ buckets: array(uint) }), struct({ digests: array(string) }), { idempotency: "safe" }),
  /** The rows of one bucket, in several messages. */
  bucket: serverStream(struct({ bucket: uint }), struct({ rows: array(Row) })),
});

/** For the page and the tests. */
export const Control = service("store.Control", {
  state: unary(
    struct({}),
    struct({
      rows: uint,
      /** Of the whole table. */
      digest: string,
      newest: array(Row),
      /** The rows that were found damaged since the start, and what became of them. */
      repairs: array(string),
    }),
    { idempotency: "safe", timeoutMs: 2000 },
  ),
});
