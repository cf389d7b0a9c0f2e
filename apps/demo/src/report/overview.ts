import type { Specification } from "../contracts/index.ts";
import { formatIndex } from "./format-number.ts";
import { escapeHtml, type Markup, table } from "./html.ts";

/** What the overview says about a characteristic. */
export interface Summary {
  /** The id of its section. Its lists have the ids `ID-outside` and `ID-alarms`. */
  readonly id: string;
  readonly specification: Specification;
  readonly measurementCount: number;
  readonly outsideCount: number;
  readonly signalCount: number;
  readonly cpk: number | undefined;
}

/** Whether there is a specification limit with which to compare the readings. */
export function isJudged({ lower, upper }: Specification): boolean {
  return lower !== undefined || upper !== undefined;
}

/** Sorts the worst characteristic first: by the share of readings out of specification, then by Cpk, then by alarms. */
export function worstFirst(a: Summary, b: Summary): number {
  const share = ({ outsideCount, measurementCount }: Summary): number => outsideCount / measurementCount;
  const cpk = ({ cpk = Number.MAX_VALUE }: Summary): number => cpk;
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
  const rows = summaries.map((summary) => {
    const { id, specification, outsideCount, signalCount, cpk } = summary;
    const mark = hasWorst && worstFirst(first, summary) === 0 ? ` <strong class="worst">worst</strong>` : "";
    return [
      { html: `<a href="#${id}">${escapeHtml(specification.characteristic)}</a>${mark}` },
      formatIndex(cpk),
      isJudged(specification) ? linkedCount(outsideCount, `${id}-outside`) : "not judged",
      linkedCount(signalCount, `${id}-alarms`),
    ];
  });
  const order = hasWorst
    ? "<p><small>The worst is first: by the share of readings out of specification, then by Cpk, then by alarms.</small></p>"
    : "";
  return table("overview", ["characteristic", "Cpk", "out of spec", "alarms"], rows) + order;
}

function linkedCount(count: number, id: string): string | Markup {
  return count === 0 ? "0" : { html: `<a href="#${id}">${count}</a>` };
}
