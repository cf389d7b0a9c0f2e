import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { sampleSize } from "../../../../tooling/sample.ts";
import type { Specification } from "../contracts/index.ts";
import { parseMeasurements } from "../measurements/measurements-file.ts";
import { type PlannedChart, planForFile } from "./plan-for-file.ts";

/* One data set in the layouts that quality engineers use. Equal subgroups in equal order give equal charts. */

interface Reading {
  /** From 1. */
  readonly sample: number;
  /** The position in the sample, from 1. */
  readonly piece: number;
  readonly value: string;
}
type Layout = readonly [header: string, row: (reading: Reading) => string];

/** Thirty samples of five. Each value is unique, so any mixing shows. */
const readings: Reading[] = Array.from({ length: 150 }, (_, i) => ({
  sample: Math.floor(i / 5) + 1,
  piece: (i % 5) + 1,
  value: (10 + ((i * 37) % 151) / 1000).toFixed(4),
}));
const isLost = ({ sample, piece }: Reading): boolean => (sample === 2 && piece === 4) || (sample === 9 && piece === 1);
const blanked = readings.map((reading) => (isLost(reading) ? { ...reading, value: "" } : reading));
const deleted = readings.filter((reading) => !isLost(reading));

const at = (hours: number, seconds = 0): string => new Date(Date.UTC(2026, 2, 2, hours, 0, seconds)).toISOString();
const day = (number: number): string => at(24 * number).slice(0, 10);
const tidy = "timestamp,station,characteristic,value";

const layouts = {
  "one time per sample": [tidy, (r) => `${at(r.sample)},lathe,width,${r.value}`],
  "a time per reading": [tidy, (r) => `${at(r.sample, r.piece ** 2 * (r.sample + 9))},lathe,width,${r.value}`],
  "a reading every minute": [tidy, (r) => `${at(0, (r.sample * 5 + r.piece) * 60)},lathe,width,${r.value}`],
  "a station per reading": [tidy, (r) => `${at(r.sample)},cavity ${r.piece},width,${r.value}`],
  "sample numbers only": ["Sample No.,Reading,Value", (r) => `${r.sample},${r.piece},${r.value}`],
  "several subgroups a day": [
    "date,subgroup,sample,value",
    (r) => `${day(r.sample >> 3)},S${r.sample},${r.piece},${r.value}`,
  ],
  "numbers that restart daily": ["date,sample,value", (r) => `${day(r.sample >> 3)},${(r.sample % 8) + 1},${r.value}`],
  "five samples a day": [
    "date,sample,value",
    (r) => `${day(Math.floor(r.sample / 5))},${(r.sample % 5) + 1},${r.value}`,
  ],
  "times without a date": ["sample,time,value", (r) => `${r.sample},${(r.sample % 8) + 6}:30,${r.value}`],
  "numbered pieces": ["timestamp,sample,value", (r) => `${at(r.sample)},${r.piece},${r.value}`],
  "serial numbers": ["timestamp,sample,value", (r) => `${at(r.sample)},${r.sample * 5 + r.piece},${r.value}`],
  "dates and values": ["date,value", (r) => `${day(r.sample)},${r.value}`],
  "a column named after the characteristic": ["Date,Width (mm),Remarks", (r) => `${day(r.sample)},${r.value}`],
} satisfies Record<string, Layout>;

const orders: Readonly<Record<string, (rows: readonly Reading[]) => readonly Reading[]>> = {
  "oldest first": (rows) => rows,
  "newest first": (rows) => rows.toReversed(),
  "stacked by column": (rows) => rows.toSorted((a, b) => a.piece - b.piece),
  "sorted by value": (rows) => rows.toSorted((a, b) => Number(a.value) - Number(b.value)),
};

function save([header, row]: Layout, rows: readonly Reading[]): string {
  return [header, ...rows.map(row)].join("\n");
}

function chartOf(text: string, changes: Partial<Specification> = {}): PlannedChart {
  const row: Specification = {
    characteristic: "width",
    unit: "mm",
    chart: "xbar-r",
    subgroupSize: 5,
    baselinePoints: 25,
    ...changes,
  };
  const [chart, ...more] = planForFile(new Map([[row.characteristic, row]]), parseMeasurements(text, "m.csv"), "m.csv");
  assert.ok(chart !== undefined && more.length === 0);
  return chart;
}

/** Asserts that the chart has the readings of all samples but `omitted`, sample by sample. */
function assertSamples({ charted, specification }: PlannedChart, omitted: readonly number[], message?: string): void {
  const sampleOf = new Map(readings.map(({ value, sample }) => [Number(value), sample]));
  const expected = readings.map(({ sample }) => sample).filter((sample) => !omitted.includes(sample));
  assert.equal(specification.subgroupSize, 5, message);
  assert.equal(charted.map(({ value }) => sampleOf.get(value)).join(), expected.join(), message);
}

for (const [name, layout] of Object.entries(layouts)) {
  test(`${name}: rows in any order give the same subgroups, and a missing reading costs only its own`, () => {
    for (const [order, sort] of Object.entries(orders)) {
      assertSamples(chartOf(save(layout, sort(readings))), [], order);
      for (const rows of [blanked, deleted]) {
        const chart = chartOf(save(layout, sort(rows)));
        assertSamples(chart, [2, 9], `${order}, ${rows.length} rows`);
        assert.deepEqual([chart.leftOut.length, chart.rows.length], [2, 148], order);
      }
    }
  });
}

test("a row per subgroup gives the same subgroups, whatever its columns are called", () => {
  const firsts = readings.filter(({ piece }) => piece === 1);
  for (const prefix of ["x", "Reading ", "sample_", "", "value #", "Width "]) {
    const columns = [1, 2, 3, 4, 5].map((number) => `${prefix}${number}`).join();
    for (const [heading, label] of [
      ["Sample", String],
      ["date", day],
    ] as const) {
      const wide = (rows: readonly Reading[]): Layout => [
        `Date:,2 March\n${heading},${columns},Mean,R`,
        ({ sample }) => [label(sample), ...rows.filter((r) => r.sample === sample).map((r) => r.value)].join(),
      ];
      for (const sort of Object.values(orders)) {
        assertSamples(chartOf(`${save(wide(readings), sort(firsts))}\nMean,1,1,1,1,1`), [], columns);
        for (const rows of [blanked, deleted]) assertSamples(chartOf(save(wide(rows), sort(firsts))), [2, 9], columns);
      }
    }
  }
});

test("merged cells label all readings of their sample", () => {
  const merged: Layout = ["date,sample,value", (r) => `${r.piece === 1 ? `${day(1)},${r.sample}` : ","},${r.value}`];
  assertSamples(chartOf(save(merged, readings)), []);
});

test("a date that is written once applies to all samples of its day", () => {
  const dateOf = (r: Reading): string => (r.sample % 6 === 1 && r.piece === 1 ? day(r.sample) : "");
  const timeOf = (r: Reading): string => (r.piece === 1 ? `${((r.sample - 1) % 6) + 8}:00` : "");
  const sheets: Layout[] = [
    ["date,sample,value", (r) => `${dateOf(r)},${r.sample},${r.value}`],
    ["date,time,sample,value", (r) => `${dateOf(r)},${timeOf(r)},${r.sample},${r.value}`],
    ["date,time,sample,value", (r) => `${dateOf(r)},${timeOf(r)},${r.piece === 1 ? r.sample : ""},${r.value}`],
  ];
  for (const sheet of sheets) assertSamples(chartOf(save(sheet, readings)), []);
});

test("rows that are subgroups need no label", () => {
  const rows = readings.map(({ value, piece }) => `${value}${piece === 5 ? "\n" : ","}`);
  assertSamples(chartOf(`x1,x2,x3,x4,x5\n${rows.join("")}`), []);
});

test("continuous production is counted with a note, although it has pauses", () => {
  let [state, seconds] = [1, 0];
  const nextArrival = (meanSeconds: number): string => {
    state = (state * 48_271) % 2_147_483_647;
    return at(0, (seconds -= meanSeconds * Math.log(state / 2_147_483_647)));
  };
  const clocks: Record<string, (index: number) => string> = {
    "hourly, eight in a shift": (index) => at(24 * (index >> 3) + (index % 8)),
    "at random": () => nextArrival(90),
    "at random, saved without seconds": () => nextArrival(15).slice(0, 16),
  };
  for (const [name, timeOf] of Object.entries(clocks)) {
    for (let file = 0; file < sampleSize(20); file++) {
      const chart = chartOf([tidy, ...readings.map(({ value }, i) => `${timeOf(i)},lathe,width,${value}`)].join("\n"));
      assertSamples(chart, [], name);
      assert.match(chart.notes.join(), /consecutive readings/);
    }
  }
});

test("unlabelled samples of one date are counted with a note, but never across a deleted row or in shuffled rows", () => {
  const layout: Layout = ["date,value", (r) => `${day(Math.ceil(r.sample / 3))},${r.value}`];
  assert.match(chartOf(save(layout, readings)).notes.join(), /subgroups of 5 consecutive readings/);
  assertSamples(chartOf(save(layout, blanked.toReversed())), [2, 9]);
  assertSamples(chartOf(save(layout, deleted)), [1, 2, 3, 7, 8, 9]);
  assertSamples(chartOf(save(layout, [...readings.slice(60), ...readings.slice(0, 60)])), []);
  const stacked = readings.toSorted((a, b) => a.piece - b.piece);
  assert.throws(
    () => chartOf(save(layout, stacked)),
    /several subgroups at the time of line \d+, and its rows are not in order/,
  );
});

test("a subgroup that is too short or too long is reported with its line", () => {
  assert.deepEqual(
    chartOf(save(layouts["sample numbers only"], [...readings.slice(1, 12), ...readings.slice(11)])).leftOut,
    [
      { line: 2, reason: 'subgroup "1" of "width" has 4 readings instead of 5, and is not charted' },
      { line: 11, reason: 'subgroup "3" of "width" has 6 readings instead of 5, and is not charted' },
    ],
  );
});

test("labelled subgroups may be smaller than the plan's size, but times that contradict it are rejected", () => {
  const chart = chartOf(save(layouts["sample numbers only"], readings), { subgroupSize: 6 });
  assertSamples(chart, []);
  assert.deepEqual(chart.notes, [
    '"width" has no specification limits: charted as subgroups of 5, not judged',
    `"width" is charted as subgroups of 5, as in the file; the plan's subgroupSize is 6`,
  ]);
  for (const layout of [layouts["dates and values"], layouts["a time per reading"]]) {
    for (const subgroupSize of [2, 3, 4, 6]) {
      assert.throws(
        () => chartOf(save(layout, readings), { subgroupSize }),
        /measured 5 at a time, but its subgroupSize is/,
      );
    }
  }
});

test("individual values are charted oldest first", () => {
  const text = save(layouts["dates and values"], readings.toReversed());
  const { charted } = chartOf(text, { chart: "i-mr", subgroupSize: 1 });
  assert.deepEqual(
    charted.map(({ value }) => value),
    readings.map(({ value }) => Number(value)),
  );
});

test("columns that may be different characteristics are not merged silently", () => {
  assert.throws(() => chartOf("date,width,height\n2026-03-02,1,2"), /values may be in "width" or "height"/);
  assert.throws(() => chartOf("date,a1,a2,b1,b2\n2026-03-02,1,2,3,4"), /values may be in "a1" or "a2" or "b1"/);
  const { assumptions } = parseMeasurements("date,item,value\n2026-03-02,width,2", "m.csv");
  assert.match(assumptions.join(), /All rows are read as one characteristic.*the column "item" says what was measured/);
});

test("each layout in the table of csv.md gives its subgroups, with the options of its row", () => {
  const guide = readFileSync(new URL("../../csv.md", import.meta.url), "utf8");
  const rows = [...guide.matchAll(/^\| (`.+?) \| (.+?) \|(.*)\|$/gm)];
  assert.ok(rows.length > 0);
  for (const [, headers = "", subgroup = "", options = ""] of rows) {
    const option = (name: string): string | undefined => new RegExp(`--${name} ([\\w,]+)`).exec(options)?.[1];
    for (const [, header = ""] of headers.matchAll(/`(.+?)`/g)) {
      const cellOf = (heading: string, row: number): string | number => {
        if (/^(?:sample|lot|coil)$/i.test(heading)) return subgroup === "one row" ? row + 1 : (row >> 1) + 1;
        if (/^(?:date|timestamp)$/.test(heading)) return day(subgroup === "one row" ? row : row >> 1);
        if (heading === "Reading") return `x${row + 1}`;
        return /^(?:station|characteristic|Line|Test)$/.test(heading) ? "Bore" : 10.5 + row;
      };
      const lines = [0, 1, 2, 3].map((row) =>
        header
          .split(",")
          .map((heading) => cellOf(heading, row))
          .join(),
      );
      const names = header.includes("Wall") ? ["Bore", "Wall"] : ["Bore"];
      const file = parseMeasurements([header, ...lines].join("\n"), "m.csv", {
        planned: names,
        value: option("value")?.split(","),
        subgroup: subgroup === "one column" ? undefined : option("subgroup"),
        byColumn: option("subgroup") === "columns",
        station: option("station"),
        characteristic: option("characteristic"),
      });
      const size = subgroup === "one column" ? 4 : /x3|Right/.test(header) ? 3 : 2;
      const row = { unit: "mm", chart: "xbar-r", subgroupSize: size, baselinePoints: 25 } as const;
      const charts = planForFile(new Map(names.map((name) => [name, { ...row, characteristic: name }])), file, "m.csv");
      assert.deepEqual(
        charts.map(({ planRow, specification, leftOut }) => [planRow, specification.subgroupSize, leftOut]),
        names.map((name) => [name, size, []]),
        header,
      );
    }
  }
});
