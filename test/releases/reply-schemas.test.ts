import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { RowsCommand, RowsResult } from "./programs/reply-rows.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairs, peer, type Release, releasesSince } from "./sources.ts";

/* Since 1.7, a stored reply has its schema. Today reads it, also if one deployment changes Pipit and the contract. */

const earlier = releasesSince("1.7");
const releases = new Releases(earlier);
after(() => releases[Symbol.asyncDispose]());
const programs = new Map<Release, RunningProgram>();
for (const release of [...earlier, "today" as const])
  programs.set(release, await releases.start(release, "reply-rows"));

type Contract = RowsCommand["contract"];

async function buy(release: Release, contract: Contract, { rows = {}, isLarge = false } = {}): Promise<RowsResult> {
  return (await programs.get(release)?.request({ contract, isLarge, rows } satisfies RowsCommand)) as RowsResult;
}

/** The contracts of the server that stores a reply, and of the server that replays it. */
const deployments = [
  ["original", "original"],
  ["original", "reordered"],
  ["original", "renamed"],
  ["renamed", "original"],
  ["with a required field", "original"],
] as const;

async function assertReplays(
  reader: Release,
  contract: Contract,
  rows: RowsResult["rows"],
  isLarge = false,
): Promise<void> {
  const { results: expected } = await buy(reader, contract, { isLarge });
  for (const result of expected) assert.match(result, /(cents|total): 999/u);
  const { runs, results } = await buy(reader, contract, { rows, isLarge });
  assert.deepEqual({ runs, results }, { runs: 0, results: expected });
}

test(`${peer} and today store equal rows for a reply with every kind of schema`, async () => {
  const { rows } = await buy(peer, "renamed");
  assert.equal(Object.values(rows).filter(({ call }) => call.includes('["total",0,"u32","cents"]')).length, 2);
  assert.deepEqual((await buy("today", "renamed")).rows, rows);
});

const upgrades = earlier.map((release) => [release, "today"] as const);

for (const [writer, reader] of [...upgrades, ["today", peer] as const]) {
  for (const [written, read] of deployments) {
    test(`${reader} (${read}) replays the reply and the declared error that ${writer} (${written}) stored`, async () => {
      await assertReplays(reader, read, (await buy(writer, written)).rows);
    });
  }

  test(`${reader} fails a retry with data_loss if the row of ${writer} lacks a required field`, async () => {
    const { rows } = await buy(writer, "original");
    const { runs, results } = await buy(reader, "with a required field", { rows });
    assert.deepEqual({ runs, results }, { runs: 0, results: ["data_loss", "data_loss"] });
  });
}

for (const [writer, reader] of pairs) {
  for (const [written, read] of deployments) {
    test(`${reader} (${read}) replays the results whose large schemas ${writer} (${written}) stored deflated`, async () => {
      const { rows } = await buy(writer, written, { isLarge: true });
      assert.equal(Object.values(rows).filter(({ call }) => call.includes('"deflated":')).length, 2);
      await assertReplays(reader, read, rows, true);
    });
  }
}

for (const writer of ["1.7", "1.8", "1.9"] as const) {
  test(`today replays the results whose large schemas ${writer} omitted`, async () => {
    const { rows } = await buy(writer, "original", { isLarge: true });
    assert.equal(Object.values(rows).filter(({ call }) => !call.includes("cents")).length, 2);
    await assertReplays("today", "original", rows, true);
  });
}
