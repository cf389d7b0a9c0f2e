import assert from "node:assert/strict";
import { after, test } from "node:test";
import { fixturesOf } from "./fixtures.ts";
import { replySchemas } from "./formats/reply-schemas.ts";
import type { RowsCommand, RowsResult } from "./programs/reply-rows.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { peer, type Release, releasesSince } from "./sources.ts";

/* Since 1.7, a stored reply has its schema. Today reads it, also if one deployment changes Pipit and the contract. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());
const programs = new Map<Release, RunningProgram>();
for (const release of [peer, "today"] as const) programs.set(release, await releases.start(release, "reply-rows"));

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

type Written = (typeof deployments)[number][0];
type Size = "small" | "large";

function testReplays(
  writer: string,
  reader: Release,
  rowsOf: (size: Size, contract: Written) => Promise<RowsResult["rows"]>,
  largeSchemas: "deflated" | "omitted",
): void {
  for (const [written, read] of deployments) {
    test(`${reader} (${read}) replays the reply and the declared error that ${writer} (${written}) stored`, async () => {
      await assertReplays(reader, read, await rowsOf("small", written));
    });
  }

  test(`${reader} fails a retry with data_loss if the row of ${writer} lacks a required field`, async () => {
    const { runs, results } = await buy(reader, "with a required field", { rows: await rowsOf("small", "original") });
    assert.deepEqual({ runs, results }, { runs: 0, results: ["data_loss", "data_loss"] });
  });

  if (largeSchemas === "omitted") {
    test(`${reader} replays the results whose large schemas ${writer} omitted`, async () => {
      const rows = await rowsOf("large", "original");
      assert.equal(Object.values(rows).filter(({ call }) => !call.includes("cents")).length, 2);
      await assertReplays(reader, "original", rows, true);
    });
    return;
  }

  for (const [written, read] of deployments) {
    test(`${reader} (${read}) replays the results whose large schemas ${writer} (${written}) stored deflated`, async () => {
      const rows = await rowsOf("large", written);
      assert.equal(Object.values(rows).filter(({ call }) => call.includes('"deflated":')).length, 2);
      await assertReplays(reader, read, rows, true);
    });
  }
}

for (const { writers, title, data } of fixturesOf(replySchemas)) {
  const largeSchemas = writers.some((writer) => releasesSince("1.10").includes(writer)) ? "deflated" : "omitted";
  testReplays(title, "today", async (size, contract) => data[`${size}, ${contract}`], largeSchemas);
}

testReplays(
  "today",
  peer,
  async (size, contract) => (await buy("today", contract, { isLarge: size === "large" })).rows,
  "deflated",
);
