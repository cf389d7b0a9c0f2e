import type { Specification } from "../contracts/index.ts";
import type { ControlPlan } from "../control-plan.ts";
import { quote } from "../unusable-file.ts";
import type { PlannedChart } from "./plan-for-file.ts";

/**
 * Sentences on where a plan and a file do not match: the plan's unused rows, and rows to add for the file's other characteristics.
 *
 * @param isSamplePlan whether the user gave no plan, so that `plan` is that of the sample data
 */
export function planNotes(plan: ControlPlan, charts: readonly PlannedChart[], isSamplePlan: boolean): string[] {
  const notes: string[] = [];
  const used = new Set(charts.map(({ planRow }) => planRow));
  const unused = isSamplePlan ? [] : [...plan.keys()].filter((name) => !used.has(name));
  if (unused.length > 0) {
    const rows = unused.length === 1 ? "row" : "rows";
    notes.push(`No characteristic of the file matches the plan's ${rows} ${unused.map(quote).join(", ")}`);
  }
  const unplanned = charts.filter(({ planRow }) => planRow === undefined);
  if (unplanned.length > 0) {
    const rows = (isSamplePlan ? charts : unplanned).map(({ specification }) => exampleRow(specification));
    const step = isSamplePlan ? "save this as plan.json and add --plan plan.json" : "add this to the plan";
    notes.push(
      `To judge all readings, ${step}, with your limits in place of null: ${JSON.stringify(Object.fromEntries(rows))}`,
    );
  }
  return notes;
}

/** A row of a plan that keeps the kind of chart, and leaves the limits open. */
function exampleRow({ characteristic, unit, chart, subgroupSize }: Specification): [name: string, row: object] {
  const grouping = chart === "i-mr" ? { chart } : { chart, subgroupSize };
  return [characteristic, { unit, lower: null, upper: null, ...grouping }];
}
