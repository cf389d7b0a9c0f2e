import JSON5 from "json5";
import { Specification } from "./contracts/index.ts";
import { readText } from "./read-file.ts";
import { maxRangeSubgroup, maxSubgroup } from "./statistics/constants.ts";
import { quote, UnusableFile } from "./unusable-file.ts";

/** Defaults of a row in the plan: the file's unit, five measurements per subgroup and a baseline of 25 subgroups, after Montgomery. */
const defaults = { unit: "", chart: "xbar-r", subgroupSize: 5, baselinePoints: 25 } as const;

const fields: readonly string[] = [
  "characteristic",
  "unit",
  "lower",
  "upper",
  "chart",
  "subgroupSize",
  "baselinePoints",
] satisfies (keyof Specification)[];

const numberFields: readonly string[] = [
  "lower",
  "upper",
  "subgroupSize",
  "baselinePoints",
] satisfies (keyof Specification)[];

/** A row of the plan. */
export interface PlanRow extends Specification {
  /** Set if the row states neither `chart` nor `subgroupSize`. */
  readonly hasDefaultSize?: true;
  /** Set if the row states a chart of subgroups, and leaves their size to the default. */
  readonly statesOnlyChart?: true;
}

/** The specification of each characteristic, by name. */
export type ControlPlan = ReadonlyMap<string, PlanRow>;

/** Largest file of a plan, in bytes: tens of thousands of characteristics. */
const maxFileBytes = 5e6;

/**
 * Reads a plan as people write JSON: with comments, and a comma after the last row.
 *
 * @throws UnusableFile that names the file, and the line or the characteristic that is wrong
 */
export function readControlPlan(path: string): ControlPlan {
  const text = readText(path, { maxBytes: maxFileBytes, remedy: "save the control plan as UTF-8" });
  let parsed: unknown;
  try {
    parsed = JSON5.parse(text);
  } catch (error) {
    const [, reason, line] = /^JSON5: (.*) at (\d+):\d+$/s.exec((error as Error).message) ?? [];
    throw new UnusableFile(`${path} line ${line}: the control plan is not JSON: ${reason}`, { cause: error });
  }
  if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) {
    throw new UnusableFile(`${path}: expected an object with a row for each characteristic`);
  }
  return new Map(
    Object.entries(parsed).map(([characteristic, row]) => [characteristic, readRow(path, characteristic, row)]),
  );
}

function readRow(path: string, characteristic: string, row: unknown): PlanRow {
  const wrong = (why: string): Error => new UnusableFile(`${path}: row ${quote(characteristic)}: ${why}`);
  if (typeof row !== "object" || row === null || Array.isArray(row))
    throw wrong('expected an object such as { "upper": 10.1 }');
  // A limit whose name is mistyped would be no limit.
  const unknown = Object.keys(row).find((key) => !fields.includes(key));
  if (unknown !== undefined) throw wrong(`${quote(unknown)} is none of ${fields.slice(1).join(", ")}`);
  // The plan that the report suggests has null for limits that are still open.
  const stated = Object.entries(row).filter(([key, value]) => value !== null || (key !== "lower" && key !== "upper"));
  const quoted = stated.find(([key, value]) => numberFields.includes(key) && typeof value === "string");
  if (quoted !== undefined) {
    throw wrong(
      `write ${quoted[0]} as a number such as 5 or 9.95, without quotes or a unit, instead of ${quote(String(quoted[1]))}`,
    );
  }
  const specification: Specification = { ...defaults, ...Object.fromEntries(stated), characteristic };
  try {
    Specification.encode(specification);
  } catch (error) {
    throw wrong((error as Error).message.replace("$.", ""));
  }
  const { chart, lower, upper, baselinePoints } = specification;
  const subgroupSize = chart === "i-mr" ? 1 : specification.subgroupSize;
  if (lower !== undefined && upper !== undefined && !(lower < upper)) throw wrong("expected lower < upper");
  const maxPerGroup = chart === "xbar-r" ? maxRangeSubgroup : maxSubgroup;
  if (chart !== "i-mr" && !(subgroupSize >= 2 && subgroupSize <= maxPerGroup)) {
    throw wrong(`expected a subgroupSize from 2 to ${maxPerGroup}`);
  }
  if (!(baselinePoints >= 2)) throw wrong("expected baselinePoints of at least 2");
  if (chart === "i-mr" || Object.hasOwn(row, "subgroupSize")) return { ...specification, subgroupSize };
  if (Object.hasOwn(row, "chart")) return { ...specification, statesOnlyChart: true };
  return { ...specification, hasDefaultSize: true };
}

/** A row's subgroup size for a message: "4", or "5 by default" if the row does not state it. */
export function describeSize({ subgroupSize, hasDefaultSize, statesOnlyChart }: PlanRow): string {
  return hasDefaultSize || statesOnlyChart ? `${subgroupSize} by default` : String(subgroupSize);
}
