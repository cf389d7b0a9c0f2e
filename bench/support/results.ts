/** Stores the published measurements in bench/results.json, and updates the pages that show them. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "../../tooling/repository.ts";
import { type Results, type SavedRow, type Source, sectionsOf } from "./published.ts";
import { saveSections } from "./sections.ts";

const path = join(root, "bench/results.json");

/** Reads the saved results. */
export function readResults(): Results {
  return JSON.parse(readFileSync(path, "utf8")) as Results;
}

/** Saves one row, and keeps the table's other rows. `order` has the names of all rows that the table can have. */
export function saveRow(table: string, name: string, row: SavedRow, order: readonly string[]): void {
  const results = readResults();
  const rows = { ...results.times[table], [name]: row };
  const sorted = order.filter((each) => each in rows).map((each) => [each, rows[each] as SavedRow] as const);
  save({ ...results, times: { ...results.times, [table]: Object.fromEntries(sorted) } });
}

/** Saves a table that does not compare CPU time. */
export function saveCounts(
  table: string,
  source: Source,
  head: readonly string[],
  rows: readonly (readonly string[])[],
): void {
  const lines = rows.map((row) => Object.fromEntries(head.map((title, i) => [title, row[i] ?? ""])));
  const results = readResults();
  save({ ...results, counts: { ...results.counts, [table]: { ...source, lines } } });
}

function save(results: Results): void {
  // A list of numbers takes one line, as the formatter writes it.
  const json = JSON.stringify(results, undefined, 2).replace(
    /\[[\d\s.,]+\]/g,
    (list) => `[${list.match(/[\d.]+/g)?.join(", ")}]`,
  );
  writeFileSync(path, `${json}\n`);
  for (const [page, sections] of Object.entries(sectionsOf(results))) saveSections(page, sections);
}
