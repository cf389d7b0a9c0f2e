import { InputBarrier, sleep } from "@pipit/nodes/input-barrier";
import type { Clock, Server } from "pipit";
import { type Row, Store } from "./contracts.ts";
import type { Table } from "./table.ts";

/**
 * Timestamps come from a clock that counts milliseconds. A write is acknowledged only when that clock has moved on, so
 * the next write gets a later timestamp, also at a node that has not received this one yet.
 */
const commitWaitMs = 2;

/** Serves reads and writes of a table. The writes of one turn of the event loop share a transaction and its fsync. */
export function serveStore(server: Server, table: Table, clock: Clock): void {
  const barrier = new InputBarrier(clock);
  const queued: { readonly row: Row; readonly signal: AbortSignal }[] = [];
  let nextCommit: Promise<void> | undefined;

  async function commit(): Promise<void> {
    await sleep(clock, 0);
    const writes = queued.splice(0);
    nextCommit = undefined;
    await sleep(clock, commitWaitMs);
    await barrier.wait();
    const rows = writes.filter(({ signal }) => !signal.aborted).map(({ row }) => row);
    if (rows.length > 0) table.commit(rows);
  }

  server.handle(Store, {
    get: ({ id }) => ({ value: table.get(id)?.value ?? null }),
    async put({ id, value }, { signal }) {
      barrier.countWrite(id.length + (value?.length ?? 0));
      // The timestamp is taken before the barrier: see `InputBarrier`.
      queued.push({ row: table.stamp(id, value), signal });
      await (nextCommit ??= commit());
      signal.throwIfAborted();
      return {};
    },
  });
}
