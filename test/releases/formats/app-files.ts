import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type App, type Call, planOf, startDemo, startNode } from "../app-clients.ts";
import { compress, decompress, type Format } from "../fixtures.ts";
import type { Releases } from "../releases.ts";
import type { Release } from "../sources.ts";

/** What an app left when it was killed. */
export interface AppFiles<Replies> {
  /** The SQLite files with their write-ahead logs, compressed, by name. */
  readonly files: Readonly<Record<string, string>>;
  readonly killedAtMs: number;
  /** What the app had answered, as JSON. */
  readonly replies: Replies;
}

/** Writes the files to a new folder, and returns it. */
export function folderWith(releases: Releases, files: AppFiles<unknown>["files"] = {}): string {
  const folder = mkdtempSync(join(releases.folder("today"), "data-"));
  for (const [name, bytes] of Object.entries(files)) writeFileSync(join(folder, name), decompress(bytes));
  return folder;
}

/** A reply as JSON, in which dates and bigints stay distinct from text. */
export function asJson(reply: unknown): unknown {
  const text = JSON.stringify(reply, function (this: Record<string, unknown>, key, value: unknown) {
    if (this[key] instanceof Date) return { date: value };
    if (typeof value === "number" && !Number.isFinite(value)) return { number: String(value) };
    return typeof value === "bigint" ? { bigint: String(value) } : value;
  });
  return JSON.parse(text);
}

function filesOf<Replies>(
  name: string,
  start: (releases: Releases, release: Release, folder: string) => Promise<App>,
  fill: (call: Call) => Promise<Replies>,
): Format<AppFiles<Replies>> {
  const write = async (releases: Releases, release: Release): Promise<AppFiles<Replies>> => {
    const folder = folderWith(releases);
    let replies: Replies;
    {
      await using app = await start(releases, release, folder);
      replies = asJson(await fill(app.call)) as Replies;
    }
    const files = readdirSync(folder).map((file) => [file, compress(readFileSync(join(folder, file)))] as const);
    return { files: Object.fromEntries(files), killedAtMs: Date.now(), replies };
  };
  return { name, since: "0.2", write };
}

/** The contents of the store and the cache. */
export const values = new Map([
  ...Array.from({ length: 100 }, (_, i) => [`row ${i}`, `value ${i}`] as const),
  ["Grüße, 世界 🐦", "🐦"],
  ["empty", ""],
  ["large", "x".repeat(500_000)],
]);

/** The reply is the node's state, as compressed JSON, since it has the large value. */
export const storeFiles = filesOf(
  "store-files",
  (releases, release, folder) => startNode(releases, release, "store", { folder }),
  async (call) => {
    for (const id of ["row 0", "deleted"]) await call("Store.put", { id, value: "overwritten" });
    for (const [id, value] of values) await call("Store.put", { id, value });
    await call("Store.put", { id: "deleted", value: null });
    return compress(Buffer.from(JSON.stringify(asJson(await call("Control.state", {})))));
  },
);

/** The replies are the version of each key. */
export const cacheFiles = filesOf(
  "cache-files",
  (releases, release, folder) => startNode(releases, release, "cache", { folder }),
  async (call) => {
    const versions: Record<string, number> = {};
    for (const [key, value] of [["row 0", "overwritten"] as const, ...values]) {
      versions[key] = (await call<{ version: number }>("Cache.put", { key, value })).version;
    }
    return versions;
  },
);

const characteristic = "fill volume";

export function ticketFor(id: string): object {
  const alarm = { characteristic, chart: "location", rule: 1, point: 7, value: 510, station: "s" };
  return { alarm: { ...alarm, id, sequence: 7, time: new Date(0), description: "Too high" } };
}

/** Changes tickets, always with the same idempotency keys, and returns the replies and the list of tickets. */
export async function changeAndListTickets(call: Call): Promise<unknown[]> {
  const changes = [
    ["NonConformance.open", ticketFor("first")],
    ["NonConformance.open", ticketFor("second")],
    ["NonConformance.assign", { number: 1, assignee: "Åda" }],
    // If this call ran again, it would fail with `alreadyClosed`.
    ["NonConformance.close", { number: 1, resolution: "Adjusted" }],
  ] as const;
  const replies: unknown[] = [];
  for (const [i, [method, request]] of changes.entries()) {
    replies.push(await call(method, request, { idempotencyKey: `key-${i}` }));
  }
  return [...replies, await call("NonConformance.list", {})];
}

export const ticketFiles = filesOf(
  "ticket-files",
  (releases, release, folder) => startDemo(releases, release, "non-conformance", folder),
  changeAndListTickets,
);

/** Records the first measurements of a fixed series, and returns how many were new, and how many duplicates. */
export async function recordMeasurements(call: Call, length: number): Promise<number[]> {
  const measurements = Array.from({ length }, (_, i) => {
    return { station: "s", sequence: i + 1, value: 500 + Math.sin(i * i), time: new Date(i), verdict: "ok" };
  });
  const request = { characteristic, measurements };
  const { recorded, duplicates } = await call<{ recorded: number; duplicates: number }>("Charts.record", request);
  return [recorded, duplicates];
}

export async function readCharts(call: Call): Promise<unknown[]> {
  return [
    await call("Charts.list", {}),
    // Up to 1.8, these three figures came from the baseline instead of the latest measurements.
    { ...(await call<object>("Charts.capability", { characteristic })), sigmaWithin: null, cp: null, cpk: null },
    await call("Charts.sources", {}),
  ];
}

const chartsWithoutPlan = filesOf(
  "chart-files",
  (releases, release, folder) => startDemo(releases, release, "charts", folder),
  async (call) => {
    assert.deepEqual(await recordMeasurements(call, 100), [100, 0]);
    return readCharts(call);
  },
);

/** Charts continue only under the plan that they were recorded with. */
export const chartFiles: Format<AppFiles<unknown[]> & { readonly plan: object }> = {
  ...chartsWithoutPlan,
  write: async (releases, release, servers) => ({
    ...(await chartsWithoutPlan.write(releases, release, servers)),
    plan: planOf(release),
  }),
};

export const formats = [storeFiles, cacheFiles, ticketFiles, chartFiles];
