import assert from "node:assert/strict";
import { test } from "node:test";
import type { Alarm, LiveEvent, PageState, StateModule, Ticket } from "./events.ts";

const { emptyState, maxPoints, reduce }: StateModule = await import(
  new URL("../../page/state.js", import.meta.url).href
);

const chart: LiveEvent = {
  type: "chart",
  chart: { characteristic: "bore", unit: "mm", kind: "xbar-r", owner: "charts-1", version: 1 },
};

function points(...numbers: readonly number[]): LiveEvent {
  const all = numbers.map((number) => ({ number, atMs: number * 1000, location: number, spread: null }));
  return { type: "points", characteristic: "bore", points: all };
}

function alarm(point: number): Alarm {
  const id = `bore/location/1/${point}`;
  return { id, atMs: 0, characteristic: "bore", station: "one", panel: "location", point, rule: 1, value: 0, text: "" };
}

function ticket(number: number, state: Ticket["state"]): Ticket {
  const { id: alarmId, point } = alarm(number);
  return { number, state, alarmId, point, openedAtMs: 0, characteristic: "bore", station: "one", rule: 1, text: "" };
}

function after(...events: readonly LiveEvent[]): PageState {
  return events.reduce(reduce, emptyState);
}

function numbersOf(state: PageState): readonly number[] {
  return state.charts["bore"]?.points.map(({ number }) => number) ?? [];
}

test("points are in order and without repetitions, however often and late they arrive", () => {
  assert.deepEqual(
    numbersOf(after(chart, points(1, 2), points(4, 5), points(2, 3, 4), points(5, 6))),
    [1, 2, 3, 4, 5, 6],
  );
});

test("a chart keeps its newest points, and their marks only", () => {
  const many = points(...Array.from({ length: maxPoints + 5 }, (_, i) => i + 1));
  const state = after(chart, { type: "alarms", alarms: [alarm(3), alarm(6)] }, many);
  assert.equal(numbersOf(state).length, maxPoints);
  assert.equal(numbersOf(state)[0], 6);
  assert.deepEqual(state.charts["bore"]?.marks, [{ point: 6, panel: "location", rule: 1 }]);
});

test("an alarm that arrives twice is listed and marked once, the newest first", () => {
  const state = after(
    chart,
    points(1, 2),
    { type: "alarms", alarms: [alarm(1), alarm(2)] },
    { type: "alarms", alarms: [alarm(2)] },
  );
  assert.deepEqual(
    state.alarms.map(({ point }) => point),
    [2, 1],
  );
  assert.equal(state.charts["bore"]?.marks.length, 2);
});

test("new limits and a new owner do not change the points of a chart", () => {
  const state = after(chart, points(1, 2), {
    ...chart,
    chart: { ...chart.chart, owner: "charts-2", version: 2 },
  });
  assert.equal(state.charts["bore"]?.owner, "charts-2");
  assert.deepEqual(numbersOf(state), [1, 2]);
});

test("a changed ticket is replaced in its place, and of too many the closed ones are dropped first", () => {
  const first = after({ type: "tickets", tickets: [ticket(2, "open"), ticket(1, "open")] });
  const changed = reduce(first, { type: "tickets", tickets: [ticket(1, "closed")] });
  assert.deepEqual(
    changed.tickets.map(({ number, state }) => `${number} ${state}`),
    ["2 open", "1 closed"],
  );

  const many = Array.from({ length: 500 }, (_, i) => ticket(i + 1, i < 250 ? "open" : "closed"));
  const { tickets } = after({ type: "tickets", tickets: many });
  assert.equal(tickets.length, 400);
  assert.equal(tickets.filter(({ state }) => state === "open").length, 250);
});

test("of too many tickets, an old one that is assigned or was just closed is kept", () => {
  const newer = (state: Ticket["state"]): Ticket[] => Array.from({ length: 500 }, (_, i) => ticket(i + 2, state));
  for (const tickets of [
    [ticket(1, "assigned"), ...newer("open")],
    [{ ...ticket(1, "closed"), closedAtMs: 1 }, ...newer("closed")],
  ]) {
    assert.equal(after({ type: "tickets", tickets }).tickets.at(-1)?.number, 1);
  }
});

test("unknown events, and points of an unknown chart, change nothing", () => {
  const state = after(chart);
  assert.equal(reduce(state, { type: "weather" } as never), state);
  assert.equal(reduce(state, { type: "points", characteristic: "none", points: [] }), state);
});
