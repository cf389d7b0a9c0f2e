import type { Specification } from "../contracts/index.ts";
import type { ControlPlan } from "../control-plan.ts";
import { quote, UnusableFile } from "../unusable-file.ts";
import type { PlannedChart } from "./plan-for-file.ts";

/** Most rows of a plan that a message names. */
const maxListedRows = 10;

/** How to judge the characteristics that have no row in the plan. */
export interface PlanHint {
  /** A sentence that introduces `json`. */
  readonly step: string;
  /** The missing rows, for the user to copy. */
  readonly json: string;
}

/**
 * A plan may cover more than the file, or less. If it does both, a name is probably misspelt, and its readings would not be judged.
 *
 * @throws UnusableFile if a row of the plan and a characteristic of the file both lack a partner
 */
export function refuseUnmatched(plan: ControlPlan, charts: readonly PlannedChart[], planPath: string): void {
  const used = new Set(charts.map(({ planRow }) => planRow));
  const unused = [...plan.keys()].filter((name) => !used.has(name));
  const missing = missingRows(charts);
  if (unused.length === 0 || missing.size === 0) return;
  if (charts.every(({ rows }) => rows.at(0)?.characteristic === "")) {
    throw new UnusableFile(
      `${planPath} has the rows ${listNames(unused)}, and the file does not say which of them it measures. ` +
        "Use a plan with only that row, or name the file's column that says what was measured by --characteristic",
    );
  }
  throw new UnusableFile(
    `${planPath}: the file has no readings of ${listNames(unused)}, and the plan has no row for ${listNames([...missing.keys()])}. ` +
      "If they are the same, spell the name in the plan as in the file. Otherwise add this to the plan, where null means no limit:\n" +
      JSON.stringify(Object.fromEntries(missing)),
  );
}

/** The rows to add to the plan; undefined if it has one for each characteristic. */
export function planHint(charts: readonly PlannedChart[], hasPlan: boolean): PlanHint | undefined {
  const missing = missingRows(charts);
  if (missing.size === 0) return undefined;
  const step = hasPlan ? "add this to the plan" : "save this as plan.json and add --plan plan.json";
  return {
    step: `To judge all readings, ${step}, with your limits in place of null:`,
    json: JSON.stringify(Object.fromEntries(missing)),
  };
}

function missingRows(charts: readonly PlannedChart[]): Map<string, object> {
  const unplanned = charts.filter(({ planRow }) => planRow === undefined);
  // Stations may differ in their subgroup size. The last row of a name wins, which is that of the station with the most readings.
  unplanned.sort((a, b) => a.rows.length - b.rows.length);
  return new Map(unplanned.map(({ specification }) => exampleRow(specification)));
}

/** A row of a plan that keeps the kind of chart, and leaves the limits open. */
function exampleRow({ characteristic, unit, chart, subgroupSize }: Specification): [name: string, row: object] {
  const grouping = chart === "i-mr" ? { chart } : { chart, subgroupSize };
  return [characteristic, { unit, lower: null, upper: null, ...grouping }];
}

function listNames(names: readonly string[]): string {
  const more = names.length > maxListedRows ? ` and ${names.length - maxListedRows} more` : "";
  return names.slice(0, maxListedRows).map(quote).join(", ") + more;
}
