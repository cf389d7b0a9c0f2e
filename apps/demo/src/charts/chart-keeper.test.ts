import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { seededRandom } from "pipit/testing";
import { sampleSize } from "../../../../tooling/sample.ts";
import type { ChartEvent, Inspected, Specification } from "../contracts/index.ts";
import { ChartKeeper } from "./chart-keeper.ts";
import { ChartStore } from "./chart-store.ts";

const time = new Date(0);
const width: Specification = {
  characteristic: "width",
  unit: "mm",
  chart: "xbar-r",
  subgroupSize: 3,
  baselinePoints: 10,
};

/** Measurements of a process whose mean jumps from time to time, so that rules are violated. */
const measurements: readonly Inspected[] = Array.from({ length: 600 }, (_, i) => ({
  station: "a",
  sequence: i + 1,
  value: ((i * 7919) % 101) / 50 + (i > 60 && i % 90 < 20 ? 2 : 0),
  time,
  verdict: "ok",
}));

async function withStore(use: (open: () => Promise<ChartStore>) => Promise<void>): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), "pipit-demo-test-"));
  const stores: ChartStore[] = [];
  try {
    await use(async () => {
      const store = await ChartStore.open(join(folder, "charts.db"));
      stores.push(store);
      return store;
    });
  } finally {
    for (const store of stores) store.close();
    rmSync(folder, { recursive: true });
  }
}

function keeper(store: ChartStore, owner: string): ChartKeeper {
  return new ChartKeeper({ owner, store, plan: new Map([["width", width]]), now: () => time, onEvents() {} });
}

/** The events without changes of owner. */
function bodiesOf(events: readonly ChartEvent[]): ChartEvent["event"][] {
  return events.map(({ event }) => event).filter(({ type }) => type !== "owner");
}

test("points and alarms are the same as with a single owner, however often owners change and measurements are repeated", async () => {
  let expected: ChartEvent["event"][] = [];
  await withStore(async (open) => {
    const store = await open();
    keeper(store, "only").record("width", measurements);
    expected = bodiesOf(store.events("width", 0, 10_000));
    assert.ok(expected.filter(({ type }) => type === "alarm").length > 10);
  });

  for (let seed = 1; seed <= sampleSize(20); seed++) {
    await withStore(async (open) => {
      const random = seededRandom(seed);
      const pick = (count: number): number => random.u32() % count;
      // Each store has its own connection, as in separate processes. Each instance goes on believing that it is the owner.
      const keepers = await Promise.all(["a", "b", "c"].map(async (name) => keeper(await open(), name)));
      const store = await open();
      let acknowledged = 0;
      let changes = 0;
      while (acknowledged < measurements.length) {
        // Sent again from the last acknowledged one or before, to any instance. Every fourth acknowledgement is lost.
        const from = Math.max(0, acknowledged - pick(30));
        const to = Math.min(measurements.length, acknowledged + 1 + pick(40));
        const result = keepers[pick(3)]?.record("width", measurements.slice(from, to));
        assert.ok(typeof result === "object", `seed ${seed}: ${JSON.stringify(result)}`);
        changes = result.version;
        if (pick(4) > 0) acknowledged = to;
      }
      const events = store.events("width", 0, 100_000);
      assert.deepEqual(bodiesOf(events), expected, `seed ${seed}`);
      assert.deepEqual(
        events.map(({ number }) => number),
        events.map((_, i) => i + 1),
      );
      assert.ok(changes > 10, `seed ${seed}: only ${changes} changes of owner`);
      assert.equal(store.sources()[0]?.recorded, measurements.length);
    });
  }
});

test("a commit under an older version changes nothing", async () => {
  await withStore(async (open) => {
    const store = await open();
    const old = store.takeOver("width", "old", time);
    const held = store.takeOver("width", "new", time);
    assert.equal(held.version, old.version + 1);
    const alarm = {
      id: "x",
      characteristic: "width",
      chart: "location",
      rule: 1,
      point: 1,
      value: 1,
      station: "a",
    } as const;
    const event = { type: "alarm", value: { ...alarm, sequence: 1, time, description: "" } } as const;
    const commit = { characteristic: "width", measurements: [], events: [event], time };
    assert.equal(store.commit({ ...old, ...commit }), false);
    assert.deepEqual(store.waitingAlarms("new", 0), []);
    assert.equal(store.commit({ ...held, ...commit }), true);
    assert.deepEqual(
      store.waitingAlarms("new", 0).map(({ id }) => id),
      ["x"],
    );
    // Of another owner's alarms only those that have waited too long.
    assert.deepEqual(store.waitingAlarms("other", 0), []);
    assert.equal(store.waitingAlarms("other", 1).length, 1);
  });
});

test("a characteristic that is not in the plan is not recorded", async () => {
  await withStore(async (open) => {
    const store = await open();
    assert.equal(keeper(store, "a").record("colour", measurements.slice(0, 1)), "unknown");
    assert.deepEqual(store.list(), []);
  });
});

test("a batch whose commit fails changes nothing", async () => {
  await withStore(async (open) => {
    const store = await open();
    const commit = store.commit.bind(store);
    const owner = keeper(store, "a");
    owner.record("width", measurements.slice(0, 50));
    store.commit = () => {
      throw new Error("disk full");
    };
    assert.throws(() => owner.record("width", measurements.slice(50, 100)), /disk full/);
    store.commit = commit;
    assert.deepEqual(owner.record("width", measurements.slice(50)), { recorded: 550, duplicates: 0, version: 2 });
  });
});

for (const [chart, subgroupSize, expected] of [
  ["xbar-r", 3, ["a 11 2", "b 21 2"]],
  ["i-mr", 1, ["a 10 null", "a 11 1", "a 12 1", "b 20 null", "b 21 1", "b 22 1"]],
] as const) {
  test(`no point of an ${chart} chart mixes two stations, in batches of any size and across owners`, async (t) => {
    const plan = new Map([["width", { ...width, chart, subgroupSize }]]);
    const mixed = [10, 20, 11, 21, 12, 22].map(
      (value): Inspected => ({ station: value < 20 ? "a" : "b", sequence: value, value, time, verdict: "ok" }),
    );
    for (const size of [1, 2, 3, 6]) {
      const store = await ChartStore.open(":memory:");
      t.after(() => store.close());
      for (let start = 0; start < mixed.length; start += size) {
        const owner = new ChartKeeper({ owner: String(start), store, plan, now: () => time, onEvents() {} });
        owner.record("width", mixed.slice(start, start + size));
      }
      const points = store.list().flatMap((row) => store.latestPoints(row, 6));
      assert.deepEqual(
        points.map(({ station, location, spread }) => `${station} ${location} ${spread}`).sort(),
        expected,
      );
    }
  });
}

test("the limits of an i-mr chart wait for moving ranges, which the stations' first values lack", async (t) => {
  const plan = new Map([["width", { ...width, chart: "i-mr", subgroupSize: 1, baselinePoints: 3 } as const]]);
  const store = await ChartStore.open(":memory:");
  t.after(() => store.close());
  const owner = new ChartKeeper({ owner: "charts", store, plan, now: () => time, onEvents() {} });
  for (const value of [10, 12]) {
    for (const station of "abc") owner.record("width", [{ station, sequence: value, value, time, verdict: "ok" }]);
  }
  const limits = store.list()[0]?.state.limits;
  assert.deepEqual([limits?.basedOn, limits?.spread.centre], [5, 2]);
});
