import type { BadRow } from "../measurements/raw-rows.ts";
import { escapeHtml, table } from "./html.ts";
import type { Violation } from "./violations.ts";

/** Most alarms of a characteristic, and most rows with a problem, that the page lists. */
const maxRows = 200;

/** Readings out of specification in one block of the page. */
const blockLength = 1000;

/**
 * Lists every reading out of specification. Only the first block is a table, and the others are lines of text, because a browser cannot
 * open a table of some hundred thousand rows.
 */
export function* outsideList(violations: Iterable<Violation>): Generator<string> {
  let isFirst = true;
  for (const block of blocksOf(violations, blockLength)) {
    yield isFirst ? violationTable(block) : `<pre>${escapeHtml(block.map(textLine).join("\n"))}</pre>`;
    isFirst = false;
  }
}

/** Lists the first alarms, and says where the others are. */
export function alarmList(violations: Iterable<Violation>, total: number): string {
  const [first = []] = blocksOf(violations, maxRows);
  const more = `<p>The first ${first.length} of ${total}. <a href="violations.csv">violations.csv</a> has them all.</p>`;
  return (total > first.length ? more : "") + violationTable(first);
}

/** Lists the first rows of the file that have a problem, below a heading. Empty if there are none. */
export function problemList(heading: string, problems: readonly BadRow[], total: number): string {
  if (total === 0) return "";
  const rows = problems.slice(0, maxRows).map(({ line, reason }) => [String(line), reason]);
  const more = total > rows.length ? `<p>The first ${rows.length} of ${total}.</p>` : "";
  return `<h2>${heading}</h2>${more}${table("list", ["line", "reason"], rows)}`;
}

function violationTable(violations: readonly Violation[]): string {
  return table("list", ["line", "time", "station", "value", "reason"], violations.map(cellsOf));
}

function textLine(violation: Violation): string {
  return cellsOf(violation)
    .filter((cell) => cell !== "")
    .join("   ");
}

function cellsOf({ line, time, station, value, detail }: Violation): string[] {
  return [String(line), time, station, String(value), detail];
}

function* blocksOf<T>(items: Iterable<T>, length: number): Generator<T[]> {
  let block: T[] = [];
  for (const item of items) {
    if (block.push(item) < length) continue;
    yield block;
    block = [];
  }
  if (block.length > 0) yield block;
}
