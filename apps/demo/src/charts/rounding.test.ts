import assert from "node:assert/strict";
import { test } from "node:test";
import type { Specification } from "../contracts/index.ts";
import { seededRandom } from "../../test/seeded-random.ts";
import { addMeasurement, emptyChart } from "./chart.ts";
import { sampleSize } from "../../../../tooling/sample.ts";

const charts = [
  { chart: "i-mr", subgroupSize: 1 },
  { chart: "xbar-r", subgroupSize: 5 },
  { chart: "xbar-s", subgroupSize: 3 },
] as const;

function alarmsOf(values: readonly number[], kind: Pick<Specification, "chart" | "subgroupSize">): string[] {
  const specification = { characteristic: "width", unit: "", baselinePoints: 25, ...kind };
  const state = emptyChart();
  return values
    .flatMap((value, index) => {
      const measurement = { station: "", sequence: index + 1, value, time: new Date(0), verdict: "ok" } as const;
      return addMeasurement(state, specification, measurement) ?? [];
    })
    .flatMap((event) => (event.type === "alarm" ? [event.value.id] : []));
}

for (const kind of charts) {
  test(`${kind.chart}: equal readings raise no alarm, and the first different reading does`, () => {
    for (const value of [10.1, 0.1, -73.97, 1e-7, 123_456.789]) {
      const equal = new Array<number>(30 * kind.subgroupSize).fill(value);
      assert.deepEqual(alarmsOf(equal, kind), []);
      const changed = [...equal, ...new Array<number>(kind.subgroupSize).fill(value * (1 + 1e-12))];
      assert.ok(alarmsOf(changed, kind).includes("width/location/rule-1/point-31"));
    }
  });

  test(`${kind.chart}: the alarms depend neither on the unit of the readings nor on their origin`, () => {
    let alarmCount = 0;
    for (let seed = 1; seed <= sampleSize(60); seed++) {
      const random = seededRandom(seed);
      // A coarse gauge gives many equal means.
      const steps = Array.from({ length: 50 * kind.subgroupSize }, () => Math.floor(random.uniform() * 4) - 2);
      const expected = alarmsOf(steps, kind);
      alarmCount += expected.length;
      for (const [origin, exponent] of [
        [0, -1],
        [101, -1],
        [74_000, -3],
        [74_000, -9],
        [10_000_000_000, -3],
      ] as const) {
        const readings = steps.map((step) => Number(`${origin + step}e${exponent}`));
        assert.deepEqual(alarmsOf(readings, kind), expected, `seed ${seed}, near ${origin}e${exponent}`);
      }
    }
    assert.ok(alarmCount > 0);
  });
}
