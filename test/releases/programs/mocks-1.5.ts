// Fully typed mocks of what 1.5 added. They have exactly its members, and must compile with every later release:
// never add a member here. Prints what today's code does with them.
import type { IncomingCall } from "@pipit/core";
import { createServer, shutdownOnSignals } from "pipit";
import {
  type PostgresPool,
  type TransactionGuard,
  type TransactionGuardOptions,
  transactionGuard,
} from "pipit/server/postgres";

export const customCall: Pick<IncomingCall, "ignoresToJson"> = { ignoresToJson: true };

const mockGuard: TransactionGuard = async (transaction) => await transaction();
export const createMockGuard: typeof transactionGuard = () => mockGuard;

// The pool of a unit test that never reaches a database.
const pool: PostgresPool = {
  connect: () => Promise.reject(new Error("No database")),
  on() {},
};
const options: TransactionGuardOptions = { refuseLateQueries: true };
const guard = transactionGuard(pool, options);
const failedConnect = await guard(() => pool.connect()).catch((error: Error) => error.message);
const unusedPool = await guard(() => Promise.resolve("committed")).catch((error: Error) => error.name);

// `onClosed` may return any value.
const closed: string[] = [];
await new Promise<void>((resolve) => {
  const onClosed = async (): Promise<number> => {
    resolve();
    return closed.push("pool");
  };
  shutdownOnSignals(createServer(), { onClosed });
  process.emit("SIGTERM");
});

console.log(JSON.stringify({ failedConnect, unusedPool, closed }));
