import { maxSubgroup } from "../statistics/constants.ts";
import { quote } from "../unusable-file.ts";
import { letterOf } from "./cells.ts";
import type { Header } from "./columns.ts";

/** The label of a subgroup's first reading. */
const firstReading = /^(?:x|val(?:ue)?|meas(?:urement)?|reading|obs(?:ervation)?|piece)[\s#_.-]*0*1$/i;
/** The heading of a subgroup. */
const numberedSubgroup = /^(?:sub-?group|group|lot|batch|day|hour|shift)[\s#_.-]*\d+$/i;

/** Why the names in a table with several columns of readings show a subgroup in each column; undefined if they do not. */
export function transposedNames({ cells, names }: Header, firstLabel: string): string | undefined {
  if (firstReading.test(firstLabel.normalize("NFKC"))) return `its first row is named ${quote(firstLabel)}`;
  // Rows with dates are the subgroups, even if their readings come from several shifts or lots.
  if (cells.timestamp.length > 0) return undefined;
  const heading = names[cells.value[0] ?? 0] ?? "";
  return numberedSubgroup.test(heading) ? `its first column is named ${quote(heading)}` : undefined;
}

/** The refusal of a table that seems transposed. It continues a sentence that begins with the file or the characteristic. */
export function transposedMessage(evidence: string, columnCount: number): string {
  const otherwise = columnCount > maxSubgroup ? "" : `. If each row is one, add --subgroup ${columnCount}`;
  return `seems to have a subgroup in each column, since ${evidence}. If so, add --subgroup columns${otherwise}`;
}

/** A distinct label for each column of readings: the headings, or the letters if a heading is missing or repeats. */
export function columnLabels({ cells, names }: Header): string[] {
  const headings = cells.value.map((index) => names[index] ?? "");
  return headings.includes("") || new Set(headings).size < headings.length ? cells.value.map(letterOf) : headings;
}
