import type { Specification } from "../contracts/index.ts";
import type { CapabilityIndices } from "../statistics/capability.ts";
import { textTable } from "../text-table.ts";
import { formatIndex } from "./format-number.ts";
import { escapeHtml, type Markup, table } from "./html.ts";

/** What the overview says about a characteristic at a station. */
export interface Summary {
  readonly specification: Specification;
  /** Empty if the file names no stations, or if the samples span several. */
  readonly station: string;
  readonly measurementCount: number;
  /** Readings outside the specification limits. */
  readonly outsideCount: number;
  readonly signalCount: number;
  readonly capability: CapabilityIndices;
}

/** The name of a row in the overview, and of its section: "Wall thickness at Lathe B". */
export function nameOf({ specification, station }: Summary): string {
  return station === "" ? specification.characteristic : `${specification.characteristic} at ${station}`;
}

/** The id of the section at an index. Its lists have the ids `ID-outside` and `ID-alarms`. */
export function sectionId(index: number): string {
  return `chart-${index + 1}`;
}

/** Whether there is a specification limit with which to compare the readings. */
export function isJudged({ lower, upper }: Specification): boolean {
  return lower !== undefined || upper !== undefined;
}

/** Sorts the worst first: by the share of readings out of specification, then by Cpk, then by alarms. */
export function worstFirst(a: Summary, b: Summary): number {
  const share = ({ outsideCount, measurementCount }: Summary): number => outsideCount / measurementCount;
  const cpk = ({ capability }: Summary): number => capability.cpk ?? Number.MAX_VALUE;
  return share(b) - share(a) || cpk(a) - cpk(b) || b.signalCount - a.signalCount;
}

/**
 * The table at the top of the report, with links to the sections.
 *
 * @param summaries sorted by {@link worstFirst}
 */
export function overview(summaries: readonly Summary[]): string {
  const [first, last] = [summaries[0], summaries.at(-1)];
  const hasWorst = first !== undefined && last !== undefined && worstFirst(first, last) !== 0;
  const rows = summaries.map((summary, index) => {
    const { specification, outsideCount, signalCount, capability } = summary;
    const id = sectionId(index);
    const mark = hasWorst && worstFirst(first, summary) === 0 ? ` <strong class="worst">worst</strong>` : "";
    return [
      { html: `<a href="#${id}">${escapeHtml(nameOf(summary))}</a>${mark}` },
      formatIndex(capability.cpk),
      formatIndex(capability.ppk),
      isJudged(specification) ? linkedCount(outsideCount, `${id}-outside`) : "not judged",
      linkedCount(signalCount, `${id}-alarms`),
    ];
  });
  const order = hasWorst
    ? "<p><small>The worst is first: by the share of readings out of specification, then by Cpk, then by alarms.</small></p>"
    : "";
  return table("overview", ["characteristic", "Cpk", "Ppk", "out of spec", "alarms"], rows) + order;
}

/** The overview for the terminal. */
export function textOverview(summaries: readonly Summary[]): string {
  return textTable(
    ["characteristic", "measurements", "Cpk", "Ppk", "out of spec", "alarms"],
    summaries.map((summary) => [
      nameOf(summary),
      String(summary.measurementCount),
      formatIndex(summary.capability.cpk),
      formatIndex(summary.capability.ppk),
      isJudged(summary.specification) ? String(summary.outsideCount) : "not judged",
      String(summary.signalCount),
    ]),
  );
}

function linkedCount(count: number, id: string): string | Markup {
  return count === 0 ? "0" : { html: `<a href="#${id}">${count}</a>` };
}
