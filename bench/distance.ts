// `npm run bench -- distance [--rtt MS] [--save]`: how many round trips a workload takes, through a relay that delays the bytes. The relay has no
// bandwidth limit, and hides TCP's slow start. Times are rounded down to whole round trips, so raise `--rtt` on a slow or busy machine.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { startDelayingRelay } from "../tooling/delaying-relay.ts";
import { type FarClient, message, messages, type System, systems, totalBytes } from "./distance/systems.ts";
import { machineLine } from "./support/machine.ts";
import { saveCounts } from "./support/results.ts";
import { printTable } from "./support/table.ts";

type Workload = (client: FarClient) => Promise<unknown>;

const { values } = parseArgs({ options: { rtt: { type: "string", default: "400" }, save: { type: "boolean" } } });
const roundTripMs = Number(values.rtt);
if (!(roundTripMs > 0)) throw new RangeError(`--rtt: expected a positive number of milliseconds, got "${values.rtt}"`);

const items = { count: 80, size: 50_000 };
const total = items.count * items.size;
const workloads: Readonly<Record<string, Workload>> = {
  "request of 4 MB": (client) => client.ask(message(total)),
  "reply of 4 MB": async (client) => assert.equal((await client.ask(message(0, total))).data.length, total),
  "download of 80 × 50 kB": async (client) =>
    assert.equal(await totalBytes(client.download(message(0, items.size, items.count))), total),
  "upload of 80 × 50 kB": async (client) => assert.equal((await client.upload(messages(items))).size, total),
  "500 requests of 8 kB at once": (client) =>
    Promise.all(messages({ count: 500, size: 8000 }).map((request) => client.ask(request))),
};

/** A workload is not repeated further once a repetition has taken this many round trips, since its window is fixed. */
const fixedWindowTrips = 30;

/** The round trips of the first and of the last of four runs, on a connection that has carried one small call. */
async function measure(system: System, workload: Workload): Promise<string> {
  const client = system.connect(await startDelayingRelay(await system.serve(), roundTripMs));
  await client.ask(message(0));
  const trips: number[] = [];
  while (trips.length < 4 && (trips[1] ?? 0) < fixedWindowTrips) {
    const startMs = performance.now();
    await workload(client);
    // Timers may fire slightly early.
    trips.push(Math.floor((performance.now() - startMs) / roundTripMs + 0.05));
  }
  return `${trips[0]} / ${trips.at(-1)}`;
}

// A slow workload mostly waits, so the next one starts beside it.
const rows: Promise<string[]>[] = [];
for (const [name, workload] of Object.entries(workloads)) {
  const cells: Promise<string>[] = [];
  for (const system of systems) {
    const cell = measure(system, workload);
    cells.push(cell);
    await Promise.race([cell, sleep(10 * roundTripMs)]);
  }
  rows.push(Promise.all(cells).then((trips) => [name, ...trips]));
}
console.log(`${machineLine()}\nRound trips of ${roundTripMs} ms, on a new / a warm connection.\n`);
const [head, lines] = [["workload", ...systems.map(({ name }) => name)], await Promise.all(rows)];
printTable(head, lines);
if (values.save) saveCounts("distance", { machine: machineLine(), versions: "" }, head, lines);
process.exit(0);
