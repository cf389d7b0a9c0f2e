// No socket's failure is uncaught. A row is the whole life of a client and its server, which are connected through a
// `ResettingRelay`. The table runs the life once to count its responses, and then again with a reset before, during
// and after each of them. A bare `npm test` takes one of these three moments for each response.
//
// A row fails if its life throws, if a connection stays open after it, or if the process sees an uncaught exception
// or an unhandled rejection.
//
// To add a row, list it in the file of its family, which a test file passes to `testResets`:
//
//   {
//     name: "an echo server",
//     async life(relay) {
//       await using server = await startServer();
//       await using client = createClient(await relay.to(server.port));
//       // Any step may meet the reset or the refusal, and must work again afterwards.
//       await eventually(async () => assert.equal(await client.echo("a"), "a"), polling);
//     },
//   }
//
// Lives run concurrently, so each starts its own server. After `await relay.heal()`, a step must work at once.
import assert from "node:assert/strict";
import { test } from "node:test";
import { sampleOf } from "../../../tooling/sample.ts";
import { eventually, type Polling } from "../../../tooling/until.ts";
import { type ResetPoint, ResettingRelay } from "./resetting-relay.ts";

/** A row of the table. */
export interface ResetRow {
  readonly name: string;
  /** Starts a server, uses it through the relay, asserts that it works, and closes everything. */
  life(relay: ResettingRelay): Promise<void>;
}

const moments = ["before", "during", "after"] as const;
/** Lives mostly wait for a backoff, so many can run at once. */
const concurrentLives = 32;

/** Defines one test for each row. */
export function testResets(rows: readonly ResetRow[]): void {
  for (const row of rows) {
    test(`${row.name} survives a reset before, during and after each response`, async () => {
      assert.deepEqual(await uncaughtErrorsOf(() => resetEachResponse(row)), []);
    });
  }
}

export const polling: Polling = { timeoutMs: 30_000, intervalMs: 20 };

async function resetEachResponse(row: ResetRow): Promise<void> {
  const { responses } = await live(row);
  const points = Array.from({ length: responses }, (_, index) =>
    sampleOf(moments, index).map((moment): ResetPoint => ({ moment, response: index + 1 })),
  ).flat();
  const failures: Error[] = [];
  let resets = 0;
  const runLives = async (): Promise<void> => {
    for (let point = points.shift(); point !== undefined && failures.length === 0; point = points.shift()) {
      try {
        // Chunks can merge, so a life may end before the last points.
        if ((await live(row, point)).hasReset) resets++;
      } catch (cause) {
        failures.push(new Error(`Reset ${point.moment} response ${point.response}: ${String(cause)}`, { cause }));
      }
    }
  };
  await Promise.all(Array.from({ length: concurrentLives }, runLives));
  if (failures.length > 0) throw new AggregateError(failures, `${row.name} did not recover`);
  assert.ok(resets > 0, "No response passed through the relay");
}

async function live(row: ResetRow, point?: ResetPoint): Promise<ResettingRelay> {
  await using relay = new ResettingRelay(point);
  await row.life(relay);
  await relay.heal();
  await eventually(() => assert.ok(relay.isIdle, "A connection is still open"), polling);
  return relay;
}

/** node:test blames the test that created the failing resource, which may have passed already. */
async function uncaughtErrorsOf(run: () => Promise<void>): Promise<unknown[]> {
  const errors: unknown[] = [];
  const record = (error: unknown): void => void errors.push(error);
  process.on("uncaughtExceptionMonitor", record).on("unhandledRejection", record);
  try {
    await run();
  } finally {
    process.off("uncaughtExceptionMonitor", record).off("unhandledRejection", record);
  }
  return errors;
}
