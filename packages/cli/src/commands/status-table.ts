/** The table of `pipit status`. All text from peers passes through {@link printable}. */
import type { StatusRow } from "./status-report.ts";
import { printable } from "../shell/terminal.ts";

const headings = ["SERVICE, INSTANCE", "TAG", "STATE", "CALLS/S", "ERRORS/S", "P50 MS", "P99 MS", "IN FLIGHT"];
/** The columns before this one are text, and the others numbers. */
const firstNumber = 3;
/** Most characters of one text, and most notes of one row, so that one peer cannot push the others off the screen. */
const limits = { cellChars: 64, noteChars: 400, notes: 12 } as const;
const noteIndent = " ".repeat(6);

/**
 * Formats rows that are sorted by service. A row's first note follows its cells if the terminal is wide enough. Other
 * notes go below it.
 *
 * @param width the terminal's number of columns; undefined if the output goes to a pipe or file
 */
export function statusTable(rows: readonly StatusRow[], width: number = Number.POSITIVE_INFINITY): string[] {
  const table = [headings, ...rows.map(cellsOf)];
  const widths = headings.map((_, column) =>
    table.reduce((most, cells) => Math.max(most, cells[column]?.length ?? 0), 0),
  );
  const align = (cells: readonly string[]): string =>
    cells.map((cell, column) => cell[column < firstNumber ? "padEnd" : "padStart"](widths[column] ?? 0)).join("  ");
  const lines = [align(headings)];
  for (const [index, row] of rows.entries()) {
    if (row.service !== rows[index - 1]?.service) lines.push(printable(row.service, limits.noteChars));
    const cells = align(table[index + 1] ?? []);
    const notes = notesOf(row).map((note) => printable(note, limits.noteChars));
    const fits = notes[0] !== undefined && cells.length + 2 + notes[0].length <= width;
    lines.push(fits ? `${cells}  ${notes.shift()}` : cells.trimEnd());
    lines.push(...notes.flatMap((note) => wrap(note, width - noteIndent.length).map((line) => noteIndent + line)));
  }
  return lines;
}

function cellsOf(row: StatusRow): string[] {
  const texts = [`  ${row.address}`, row.tag ?? "-", row.state ?? `(${row.registryState})`];
  const cells = texts.map((text) => printable(text, limits.cellChars));
  if (row.problem !== undefined) return cells;
  const figures = [row.callsPerSecond, row.errorsPerSecond, row.p50Ms, row.p99Ms].map(figure);
  return [...cells, ...figures, row.inFlight?.toFixed(0) ?? "-"];
}

function figure(value: number | undefined): string {
  return value?.toFixed(value < 100 ? 1 : 0) ?? "-";
}

function refusalNotes({ refusedPerSecond = 0, incompatibleMethod, unknownMethodsPerSecond = 0 }: StatusRow): string[] {
  const reason = incompatibleMethod === undefined ? "overloaded" : `incompatible contract for ${incompatibleMethod}`;
  const notes = refusedPerSecond > 0 ? [`refused ${figure(refusedPerSecond)} calls/s: ${reason}`] : [];
  if (unknownMethodsPerSecond > 0) notes.push(`refused ${figure(unknownMethodsPerSecond)} calls/s: unknown method`);
  return notes;
}

function notesOf(row: StatusRow): string[] {
  const { problem, state, registryState, weight, calls = [], ejections = [] } = row;
  const notes = problem === undefined ? refusalNotes(row) : [problem];
  if (calls.length > 0) notes.push(`calls ${calls.join(", ")}`);
  // Clients follow the registry, so a disagreement explains where calls go.
  const expected = state === "serving" ? "up" : "draining";
  if (state !== undefined && (registryState ?? expected) !== expected) notes.push(`${registryState} in the registry`);
  if (registryState === "up" && weight === 0) notes.push("weight 0 in the registry");
  for (const { target, address, reason = "no reason given", until } of ejections.slice(0, limits.notes)) {
    const end = until === undefined ? "" : ` until ${until.slice(11, 19)}Z`;
    notes.push(`ejected ${address} of ${target}${end}: ${reason}`);
  }
  if (ejections.length > limits.notes) notes.push(`ejected ${ejections.length - limits.notes} more; see --json`);
  return notes;
}

/** Breaks text at spaces. Further lines are indented. */
function wrap(text: string, width: number): string[] {
  const [first = "", ...words] = text.split(" ");
  const lines = [first];
  for (const word of words) {
    const longer = `${lines.at(-1)} ${word}`;
    if (longer.length > width) lines.push(`  ${word}`);
    else lines[lines.length - 1] = longer;
  }
  return lines;
}
