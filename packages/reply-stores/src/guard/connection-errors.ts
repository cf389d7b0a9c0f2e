import type { PostgresPool } from "./postgres-pool.ts";

/**
 * Keeps a lost connection from ending the process. A connection that breaks between queries emits `error`, even before
 * `connect` resolves, and `pg` listens only while it is idle. The pool drops an idle connection; on a busy one the next
 * query fails.
 */
export function ignoreConnectionErrors(pool: PostgresPool): void {
  pool.on("error", ignore);
  pool.on("acquire", (connection) => {
    connection.removeListener("error", ignore);
    connection.on("error", ignore);
  });
}

function ignore(): void {}
