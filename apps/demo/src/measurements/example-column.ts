import { letterOf } from "./cells.ts";
import type { ColumnOption, Header } from "./columns.ts";
import type { Shape } from "./shape.ts";

/** Words in the headings of columns that are computed from the readings, or copied from the specification. */
const derived =
  /\b(?:mean|average|avg|median|x.?bar|range|mr|sum|total|min(?:imum)?|max(?:imum)?|sd|std|std?ev|stddev|sigma|variance|dev(?:iation)?|diff(?:erence)?|delta|nominal|target|tol(?:erance)?|limit|[ul][cs]l|cl)\b|^(?:[rsσ]|x̄)$/iu;

/** Whether a heading is that of a statistic or a specification limit, such as "Range" or "USL". */
export function isDerived(heading = ""): boolean {
  return derived.test(heading.replaceAll("_", " "));
}

/** A column that `option` may name, for the command in a message. */
export function exampleColumn(header: Header, shape: Shape, option: ColumnOption): string {
  const { names, cells } = header;
  const isCandidate = (column: number): boolean =>
    option === "--subgroup"
      ? !cells.value.includes(column)
      : header.ignored.includes(column) && !shape.numeric.includes(column);
  const index = option === "--value" ? likelyReadings(header, shape) : names.findIndex((_, at) => isCandidate(at));
  if (names[index] === undefined) return option === "--subgroup" ? "1" : "A";
  return columnArgument(header, index);
}

/** Names a column in a command: by its heading if that is plain and unique, or else by its letter. */
export function columnArgument({ names }: Header, index: number): string {
  const name = names[index] ?? "";
  const isUnique = names.filter((each) => each.toLowerCase() === name.toLowerCase()).length === 1;
  return isUnique && /^\p{L}[\p{L}\d _.-]*$/u.test(name) ? name : letterOf(index);
}

/** The last column that looks most like readings. It is only suggested, and never read without `--value`. */
function likelyReadings({ names, cells }: Header, shape: Shape): number {
  const labels = [...cells.timestamp, ...cells.sample, ...cells.station, ...shape.counters];
  const preferences: readonly ((column: number) => boolean)[] = [
    (column) => !isDerived(names[column]),
    (column) => shape.fractional.includes(column),
  ];
  let candidates = shape.numeric.filter((column) => !labels.includes(column));
  for (const isPreferred of preferences) if (candidates.some(isPreferred)) candidates = candidates.filter(isPreferred);
  return candidates.at(-1) ?? names.length - 1;
}
