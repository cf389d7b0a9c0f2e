import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { after, test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { type App, pipitOf, startDemo, startNode } from "./app-clients.ts";
import { decompress, fixturesOf } from "./fixtures.ts";
import {
  asJson,
  cacheFiles,
  changeAndListTickets,
  chartFiles,
  folderWith,
  readCharts,
  recordMeasurements,
  storeFiles,
  ticketFiles,
  ticketFor,
  values,
} from "./formats/app-files.ts";
import { Releases } from "./releases.ts";
import { peer, releasesSince } from "./sources.ts";

/* Today's apps open the SQLite files that the apps of earlier releases left when they were killed, and lose nothing. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());

for (const { writers, title, data } of fixturesOf(storeFiles)) {
  const isPeer = writers.includes(peer);
  test(`today's store has every row of the files of ${title}${isPeer ? ", and replicates with it" : ""}`, async (t) => {
    const key = randomBytes(32);
    const registry = (await pipitOf(releases, "today")).gossipRegistry({ keys: [key], onEvent: () => {} });
    t.after(() => registry.destroy());
    const { host, port } = await registry.open();
    const cluster = { folder: folderWith(releases, data.files), key: key.toString("hex"), seeds: [`${host}:${port}`] };

    await using today = await startNode(releases, "today", "store", cluster);
    assert.deepEqual(asJson(await today.call("Control.state", {})), JSON.parse(String(decompress(data.replies))));
    for (const [id, value] of [...values, ["deleted", null]]) {
      assert.deepEqual(await today.call("Store.get", { id }), { value });
    }
    await today.call("Store.put", { id: "row 1", value: "by today" });
    assert.deepEqual(await today.call("Store.get", { id: "row 1" }), { value: "by today" });
    if (!isPeer) return;

    await using old = await startNode(releases, peer, "store", { ...cluster, id: "b" });
    await old.call("Store.put", { id: "from b", value: "by the earlier release" });
    const summaryOf = async ({ call }: App): Promise<string> => {
      const { rows, digest } = await call<{ rows: number; digest: string }>("Control.state", {});
      return `${rows} rows, ${digest}`;
    };
    for (let tries = 0; tries < 600 && (await summaryOf(old)) !== (await summaryOf(today)); tries++) await sleep(100);
    assert.equal(await summaryOf(old), await summaryOf(today));
    assert.deepEqual(await old.call("Store.get", { id: "row 1" }), { value: "by today" });
    assert.deepEqual(await today.call("Store.get", { id: "from b" }), { value: "by the earlier release" });
  });
}

for (const { title, data } of fixturesOf(cacheFiles)) {
  test(`today's cache has every entry of the file of ${title}, and continues its versions`, async () => {
    await using today = await startNode(releases, "today", "cache", { folder: folderWith(releases, data.files) });
    for (const [key, value] of values) {
      assert.deepEqual(await today.call("Cache.get", { key }), { value, version: data.replies[key] });
    }
    // The file still has the lease of the killed node.
    const version = values.size + 2;
    assert.deepEqual(await today.call("Cache.put", { key: "row 1", value: "by today" }), { key: "row 1", version });
    assert.deepEqual(await today.call("Cache.get", { key: "row 1" }), { value: "by today", version });
  });
}

for (const { title, data } of fixturesOf(ticketFiles)) {
  test(`today's demo has the tickets of the file of ${title}, and replays its stored replies`, async () => {
    // Stored replies expire, so the clock continues from the time of the kill.
    const folder = folderWith(releases, data.files);
    await using today = await startDemo(releases, "today", "non-conformance", folder, data);
    assert.deepEqual(asJson(await changeAndListTickets(today.call)), data.replies);
    assert.equal((await today.call<{ number: number }>("NonConformance.open", ticketFor("third"))).number, 3);
  });
}

for (const { writers, title, data } of fixturesOf(chartFiles)) {
  test(`today's demo has the charts of the file of ${title}, and continues them`, async () => {
    await using today = await startDemo(releases, "today", "charts", folderWith(releases, data.files), data);
    // Capability is computed on each call, and releases sum the readings in different ways.
    const charts = toTenDigits(asJson(await readCharts(today.call)));
    const hasSizes = writers.some((writer) => releasesSince("1.9").includes(writer));
    assert.deepEqual(hasSizes ? charts : withoutSubgroupSizes(charts), toTenDigits(data.replies));
    assert.deepEqual(await recordMeasurements(today.call, 120), [20, 100]);
  });
}

/** A copy of a reply whose fractional numbers are rounded to ten significant digits. */
function toTenDigits(reply: unknown): unknown {
  return JSON.parse(JSON.stringify(reply), (_, value: unknown) =>
    typeof value === "number" && !Number.isInteger(value) ? Number(value.toPrecision(10)) : value,
  );
}

/** A copy of a reply without the field that releases before 1.9 did not report. */
function withoutSubgroupSizes(reply: unknown): unknown {
  return JSON.parse(JSON.stringify(reply), (key, value: unknown) => (key === "subgroupSize" ? undefined : value));
}
