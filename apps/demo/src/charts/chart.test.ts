import assert from "node:assert/strict";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import type { Inspected, Specification } from "../contracts/index.ts";
import { readMeasurements } from "../measurements/measurements-file.ts";
import { type ChartEventBody, ChartState, emptyChart, addMeasurement } from "./chart.ts";

const time = new Date(0);

function specification(changes: Partial<Specification> = {}): Specification {
  return { characteristic: "width", unit: "mm", chart: "i-mr", subgroupSize: 1, baselinePoints: 4, ...changes };
}

function measurement(sequence: number, value: number): Inspected {
  return { station: "a", sequence, value, time, verdict: "ok" };
}

/** The state and all events after a station has measured these values. */
function chart(values: readonly number[], plan: Specification): { state: ChartState; events: ChartEventBody[] } {
  const state = emptyChart();
  const events = values.flatMap((value, i) => addMeasurement(state, plan, measurement(i + 1, value)) ?? []);
  return { state, events };
}

function alarms(events: readonly ChartEventBody[]): string[] {
  return events.flatMap((each) => (each.type === "alarm" ? each.value.id : []));
}

test("the published hard-bake data give the published limits and no alarm (Montgomery, example 6.1)", () => {
  const { rows } = readMeasurements({ path: fileURLToPath(new URL("../../data/measurements.csv", import.meta.url)) });
  const values = rows.filter(({ characteristic }) => characteristic === "flow width").map(({ value }) => value);
  const { state, events } = chart(values, specification({ chart: "xbar-r", subgroupSize: 5, baselinePoints: 25 }));
  assert.equal(state.pointCount, 25);
  assert.equal(state.limits?.location.upper.toFixed(3), "1.693");
  assert.equal(state.limits?.location.lower.toFixed(3), "1.318");
  assert.deepEqual(alarms(events), []);
});

test("an alarm is given when a rule begins to be violated, and again only after a point that does not violate it", () => {
  const { events } = chart([10, 11, 10, 11, 20, 20, 10, 20], specification());
  assert.deepEqual(alarms(events), [
    "width/location/rule-1/point-5",
    "width/spread/rule-1/point-5",
    "width/location/rule-5/point-6",
    "width/spread/rule-1/point-7",
    "width/location/rule-1/point-8",
    "width/location/rule-5/point-8",
  ]);
});

test("the baseline is judged by its own limits, once they are known", () => {
  const values = [...Array.from({ length: 19 }, (_, i) => 10 + (i % 2)), 30];
  const { events } = chart(values, specification({ baselinePoints: 20 }));
  const types = events.map(({ type }) => type);
  assert.ok(types.indexOf("limits") < types.indexOf("alarm"));
  assert.ok(alarms(events).includes("width/location/rule-1/point-20"));
});

test("a repetition changes nothing but the count of repetitions", () => {
  const { state } = chart([1, 2, 3], specification());
  const before = structuredClone(state);
  assert.equal(addMeasurement(state, specification(), measurement(2, 99)), undefined);
  assert.deepEqual(state.sources, { a: { lastSequence: 3, recorded: 3, duplicates: 1 } });
  assert.deepEqual({ ...state, sources: {} }, { ...before, sources: {} });
});

test("a chart that is stored and read again at any point continues unchanged", () => {
  const values = Array.from({ length: 60 }, (_, i) => 10 + ((i * 7919) % 13) / 10 + (i > 40 ? 2 : 0));
  for (const chartKind of ["xbar-r", "xbar-s", "i-mr"] as const) {
    const plan = specification({ chart: chartKind, subgroupSize: chartKind === "i-mr" ? 1 : 3 });
    const whole = chart(values, plan);
    let state = emptyChart();
    const events = values.flatMap((value, i) => {
      state = ChartState.decode(ChartState.encode(state));
      return addMeasurement(state, plan, measurement(i + 1, value)) ?? [];
    });
    assert.deepEqual(events, whole.events);
    assert.ok(alarms(events).length > 0);
  }
});
