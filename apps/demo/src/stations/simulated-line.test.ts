import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { addMeasurement, emptyChart } from "../charts/chart.ts";
import { readControlPlan } from "../control-plan.ts";
import { mean, standardDeviation } from "../statistics/summary.ts";
import { normalAt } from "./random.ts";
import {
  defaultMeasurementsPerSecond,
  displacement,
  measure,
  type SimulatedCharacteristic,
  stationsOf,
} from "./simulated-line.ts";

test("a station measures the same again after a restart, and something else with another seed", () => {
  const [station] = stationsOf(1);
  assert.ok(station);
  const values = (seed: number) => Array.from({ length: 100 }, (_, i) => measure(seed, station, i + 1));
  assert.deepEqual(values(1), values(1));
  assert.notDeepEqual(values(1), values(2));
});

test("the noise is close to normal: mean 0, deviation 1, three sigma once in 370", () => {
  const values = Array.from({ length: 50_000 }, (_, i) => normalAt(7, "x", i));
  assert.ok(Math.abs(mean(values)) < 0.02);
  assert.ok(Math.abs(standardDeviation(values) - 1) < 0.02);
  const beyond = values.filter((value) => Math.abs(value) > 3).length;
  assert.ok(beyond > 60 && beyond < 200, `${beyond} beyond three sigma`);
});

test("disturbances begin after one period without any, and end", () => {
  const of = (disturbance: SimulatedCharacteristic["disturbance"]) => (index: number) =>
    displacement({ characteristic: "x", mean: 0, sigma: 1, period: 100, disturbance }, index);
  const shift = of({ type: "shift", sigmas: 2, length: 10 });
  assert.deepEqual([99, 100, 109, 110, 200].map(shift), [0, 2, 2, 0, 2]);
  const drift = of({ type: "drift", sigmas: 2, length: 10 });
  assert.deepEqual([99, 100, 105, 110].map(drift), [0, 0, 1, 0]);
  const wear = of({ type: "toolWear", sigmas: 2 });
  assert.deepEqual([99, 100, 150, 200].map(wear), [0, 0, 1, 0]);
  const outlier = of({ type: "outlier", sigmas: 5 });
  assert.deepEqual([99, 100, 101, 200].map(outlier), [0, 5, 0, 5]);
});

test("the line's control plan has a row for all that any instance measures", () => {
  const plan = readControlPlan(fileURLToPath(new URL("../../data/line.json", import.meta.url)));
  const measured = [1, 2, 3].flatMap(stationsOf).flatMap(({ characteristics }) => characteristics);
  for (const { characteristic } of measured) assert.ok(plan.has(characteristic), characteristic);
});

test("the line raises 2 to 10 alarms a minute, which a person can follow", () => {
  const plan = readControlPlan(fileURLToPath(new URL("../../data/line.json", import.meta.url)));
  const minutes = 30;
  for (const seed of [1, 2, 3]) {
    const charts = new Map([...plan].map(([name, row]) => [name, { row, state: emptyChart() }]));
    let alarms = 0;
    for (const station of [1, 2].flatMap(stationsOf)) {
      const count = minutes * 60 * defaultMeasurementsPerSecond * station.characteristics.length;
      for (let sequence = 1; sequence <= count; sequence++) {
        const { characteristic, value } = measure(seed, station, sequence);
        const { row, state } = charts.get(characteristic) ?? assert.fail(characteristic);
        const measurement = { station: station.name, sequence, value, time: new Date(0), verdict: "ok" } as const;
        alarms += (addMeasurement(state, row, measurement) ?? []).filter(({ type }) => type === "alarm").length;
      }
    }
    assert.ok(alarms >= 2 * minutes && alarms <= 10 * minutes, `${alarms} alarms with seed ${seed}`);
  }
});
