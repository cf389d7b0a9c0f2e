/*
 * The page's state and its reducer. The gateway imports this file too, to keep the state for browsers that connect later. Everything that
 * grows has a bound, because the page may stay open for days.
 */

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */
/** @typedef {import("../src/gateway/events.ts").LiveEvent} LiveEvent */
/** @typedef {import("../src/gateway/events.ts").Chart} Chart */

/** Points kept per chart: more than are visible on a wide screen. */
export const maxPoints = 120;
const maxAlarms = 100;
const maxTickets = 400;
const maxJournal = 80;
/** One sample per second: the last minute. */
const maxTraffic = 60;

/** @type {PageState} */
export const emptyState = {
  charts: {},
  capability: {},
  alarms: [],
  tickets: [],
  ticketCounts: { open: 0, assigned: 0, closed: 0 },
  members: [],
  instances: [],
  sensors: [],
  canaryPercent: 0,
  totals: { calls: 0, failed: 0, callsPerSecond: 0, measurements: 0, duplicates: 0, resumed: 0 },
  tour: { state: "idle", steps: [], failedCalls: 0 },
  journal: [],
  traffic: [],
};

/** @type {(state: PageState, event: LiveEvent) => PageState} */
export function reduce(state, event) {
  switch (event.type) {
    case "snapshot":
      return event.state;
    case "chart": {
      const { points = [], marks = [], parts } = state.charts[event.chart.characteristic] ?? {};
      return withChart(state, { ...event.chart, points, marks, parts });
    }
    case "parts": {
      const chart = state.charts[event.characteristic];
      return chart === undefined ? state : withChart(state, { ...chart, parts: event.parts });
    }
    case "points": {
      const chart = state.charts[event.characteristic];
      if (chart === undefined) return state;
      const points = addPoints(chart.points, event.points);
      return withChart(state, { ...chart, points, marks: withinPoints(chart.marks, points) });
    }
    case "capability": {
      const { capability } = event;
      return { ...state, capability: { ...state.capability, [capability.characteristic]: capability } };
    }
    case "alarms":
      return addAlarms(state, event.alarms);
    case "tickets":
      return { ...state, tickets: mergeTickets(state.tickets, event.tickets) };
    case "ticketCounts":
      return { ...state, ticketCounts: event.counts };
    case "members":
      return { ...state, members: event.members };
    case "instances":
      return { ...state, instances: event.instances };
    case "sensors":
      return { ...state, sensors: event.sensors };
    case "canary":
      return { ...state, canaryPercent: event.percent };
    case "totals":
      return { ...state, totals: event.totals };
    case "traffic":
      return { ...state, traffic: [...state.traffic, event.sample].slice(-maxTraffic) };
    case "tour":
      return { ...state, tour: event.tour };
    case "journal":
      return { ...state, journal: [...event.entries, ...state.journal].slice(0, maxJournal) };
    default:
      return state; // a newer gateway may send events that this page does not know
  }
}

/** @type {(state: PageState, chart: Chart) => PageState} */
function withChart(state, chart) {
  return { ...state, charts: { ...state.charts, [chart.characteristic]: chart } };
}

/**
 * Adds points, in order and without repetitions: after a change of owner the new one may send some points again.
 *
 * @type {(known: Chart["points"], fresh: Chart["points"]) => Chart["points"]}
 */
function addPoints(known, fresh) {
  const last = known.at(-1)?.number ?? 0;
  const inOrder = fresh.every(({ number }, i) => number > (fresh[i - 1]?.number ?? last));
  if (inOrder) return [...known, ...fresh].slice(-maxPoints);
  const byNumber = new Map([...known, ...fresh].map((point) => [point.number, point]));
  return [...byNumber.values()].sort((a, b) => a.number - b.number).slice(-maxPoints);
}

/**
 * Adds new alarms to the list, and marks their points.
 *
 * @type {(state: PageState, alarms: PageState["alarms"]) => PageState}
 */
function addAlarms(state, alarms) {
  const known = new Set(state.alarms.map(({ id }) => id));
  const fresh = alarms.filter(({ id }) => !known.has(id));
  /** @type {PageState} */
  let next = { ...state, alarms: [...[...fresh].reverse(), ...state.alarms].slice(0, maxAlarms) };
  for (const { characteristic, point, panel, rule } of fresh) {
    const chart = next.charts[characteristic];
    if (chart === undefined) continue;
    const marks = withinPoints([...chart.marks, { point, panel, rule }], chart.points);
    next = withChart(next, { ...chart, marks });
  }
  return next;
}

/**
 * Drops the marks of points that are not kept any more. A mark may arrive before its point.
 *
 * @type {(marks: Chart["marks"], points: Chart["points"]) => Chart["marks"]}
 */
function withinPoints(marks, points) {
  const first = points[0]?.number ?? 0;
  return marks.filter(({ point }) => point >= first);
}

/**
 * Adds or replaces tickets, newest first. If there are too many, those that were closed longest ago are dropped first, and assigned ones last.
 *
 * @type {(known: PageState["tickets"], changed: PageState["tickets"]) => PageState["tickets"]}
 */
function mergeTickets(known, changed) {
  const byNumber = new Map(known.map((ticket) => [ticket.number, ticket]));
  for (const ticket of changed) byNumber.set(ticket.number, ticket);
  const all = [...byNumber.values()].sort((a, b) => b.number - a.number);
  if (all.length <= maxTickets) return all;
  const inState = (/** @type {string} */ wanted) => all.filter(({ state }) => state === wanted);
  const closed = inState("closed").sort((a, b) => (b.closedAtMs ?? 0) - (a.closedAtMs ?? 0));
  return [...inState("assigned"), ...inState("open"), ...closed]
    .slice(0, maxTickets)
    .sort((a, b) => b.number - a.number);
}
