import type { Specification } from "../contracts/index.ts";
import type { ControlPlan } from "../control-plan.ts";
import type { MeasurementRow } from "../measurements/measurements-file.ts";
import { UnusableFile } from "../text-file.ts";

/** Fewest points from which limits are computed. */
const minBaselinePoints = 2;
/** For characteristics that are not in the plan. They get charts of single values, because nothing says how to form subgroups. */
const unknown = { unit: "", chart: "i-mr", subgroupSize: 1, baselinePoints: 25 } as const;

/**
 * The rows of `plan` for the characteristics of a file, with baselines that fit the number of measurements. A characteristic that is not in
 * the plan still gets charts, but no specification limits. Names may differ in letter case.
 *
 * @throws UnusableFile if a measurement has another unit than its limits
 */
export function planForFile(
  plan: ControlPlan,
  rowsByCharacteristic: ReadonlyMap<string, readonly MeasurementRow[]>,
  path: string,
): ControlPlan {
  const planned = new Map([...plan].map(([name, row]) => [caseless(name), row]));
  return new Map(
    [...rowsByCharacteristic].map(([characteristic, rows]): [string, Specification] => {
      const row = plan.get(characteristic) ?? planned.get(caseless(characteristic)) ?? unknown;
      const unit = row.unit === "" ? (rows.find((each) => each.unit !== undefined)?.unit ?? "") : row.unit;
      for (const { line, unit: own } of rows) {
        if (own === undefined || plainUnit(own) === plainUnit(unit)) continue;
        throw new UnusableFile(
          `${path} line ${line}: "${characteristic}" is in ${own} here, and in ${unit} ${row.unit === "" ? "above" : "in the control plan"}`,
        );
      }
      const points = Math.floor(rows.length / row.subgroupSize);
      const baselinePoints = Math.max(minBaselinePoints, Math.min(row.baselinePoints, points));
      return [characteristic, { ...row, characteristic, unit, baselinePoints }];
    }),
  );
}

function caseless(name: string): string {
  return name.normalize("NFC").toLowerCase();
}

/** The same text for both characters that look like µ, and for the u that replaces them. */
function plainUnit(unit: string): string {
  return unit.normalize("NFKC").replace(/^u(?=.)/, "μ");
}
