import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { RowsCommand, RowsResult } from "./programs/reply-rows.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairsWithToday, type Release, releasesSince } from "./sources.ts";

/* Since 1.7, a stored reply has its schema. Every release reads it, also if one deployment changes Pipit and the contract. */

const earlier = releasesSince("1.7");
const releases = new Releases(earlier);
after(() => releases[Symbol.asyncDispose]());
const programs = new Map<Release, RunningProgram>();
for (const release of [...earlier, "today" as const])
  programs.set(release, await releases.start(release, "reply-rows"));

async function buy(release: Release, contract: RowsCommand["contract"], rows = {}): Promise<RowsResult> {
  return (await programs.get(release)?.request({ contract, rows } satisfies RowsCommand)) as RowsResult;
}

for (const release of earlier) {
  test(`${release} and today store equal rows for a reply with every kind of schema`, async () => {
    const { rows } = await buy(release, "renamed");
    assert.equal(Object.values(rows).filter(({ call }) => call.includes('["total",0,"u32","cents"]')).length, 2);
    assert.deepEqual((await buy("today", "renamed")).rows, rows);
  });
}

for (const [writer, reader] of pairsWithToday(earlier)) {
  for (const [written, read] of [
    ["original", "original"],
    ["original", "reordered"],
    ["original", "renamed"],
    ["renamed", "original"],
    ["with a required field", "original"],
  ] as const) {
    test(`${reader} (${read}) replays the reply and the declared error that ${writer} (${written}) stored`, async () => {
      const { results: expected } = await buy(reader, read);
      for (const result of expected) assert.match(result, /(cents|total): 999/u);
      const { runs, results } = await buy(reader, read, (await buy(writer, written)).rows);
      assert.deepEqual({ runs, results }, { runs: 0, results: expected });
    });
  }

  test(`${reader} fails a retry with data_loss if the row of ${writer} lacks a required field`, async () => {
    const { runs, results } = await buy(reader, "with a required field", (await buy(writer, "original")).rows);
    assert.deepEqual({ runs, results }, { runs: 0, results: ["data_loss", "data_loss"] });
  });
}
