import { createCapability } from "./capability.js";
import { createChartPair } from "./chart-pair.js";
import { describe, lastValue, partsText } from "./chart-text.js";
import { markedPoints } from "./client.js";
import { createControlChart, visiblePoints } from "./control-chart.js";
import { byId, h, keyedChildren, setText } from "./dom.js";
import { clock, title } from "./format.js";
import { chartLink, currentRoute, ticketLink } from "./route.js";

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */
/** @typedef {import("../src/gateway/events.ts").Chart} Chart */
/** @typedef {import("../src/gateway/events.ts").Alarm} Alarm */

/**
 * The chart that the user has picked, or else the first one.
 *
 * @param {PageState["charts"]} charts
 * @param {{ characteristic: string | undefined }} pick
 */
export function pickedChart(charts, pick) {
  const all = Object.values(charts);
  return all.find(({ characteristic }) => characteristic === pick.characteristic) ?? all[0];
}

/**
 * Small charts of all characteristics, for the overview. A click opens the large one.
 *
 * @param {(characteristic: string) => void} open
 * @returns {(state: PageState) => void}
 */
export function createMinis(open) {
  const show = keyedChildren(
    byId("minis"),
    (/** @type {Chart} */ { characteristic }) => characteristic,
    (chart) => {
      const { characteristic } = chart;
      const canvas = h("div", { class: "plot" });
      const value = h("b", {}, "");
      const parts = h("small", { class: "parts" }, "");
      const element = h(
        "button",
        {
          type: "button",
          class: "card mini",
          onclick: () => open(characteristic),
          "data-characteristic": characteristic,
        },
        h("span", { class: "mini-head" }, h("span", {}, title(characteristic)), value),
        canvas,
        parts,
      );
      const plot = createControlChart(canvas, { panel: "location", height: 112, small: true });
      return {
        element,
        update(/** @type {Chart} */ next) {
          plot.show(next);
          setText(value, lastValue(next));
          setText(parts, partsText(next));
          const description = `${describe(next, "location")}. ${partsText(next)}`;
          element.setAttribute("aria-label", `${title(characteristic)}: ${description}. Open the chart`);
          const marked = [...markedPoints(next, "location"), ...markedPoints(next, "spread")];
          element.classList.toggle(
            "alarmed",
            marked.some(({ number }) => number > (next.points.at(-1)?.number ?? 0) - 5),
          );
        },
      };
    },
  );
  // A chart without points would be an empty frame.
  return ({ charts }) => show(Object.values(charts).filter(({ points }) => points.length > 0));
}

/**
 * One characteristic in full: both charts, its capability, and the rules that it has violated.
 *
 * @param {{ characteristic: string | undefined }} pick
 * @returns {(state: PageState) => void}
 */
export function createChartsView(pick) {
  /** @type {Chart | undefined} */
  let shown;
  const heading = h("h2", { id: "chart-title" }, "");
  const owner = h("p", { class: "hint" }, "");
  const readout = h("output", { class: "readout" }, "");
  const linkedTicket = h("a");
  const linkedAlarm = h("span");
  const linked = h("p", { id: "linked-alarm" }, linkedTicket, linkedAlarm);
  byId("big-chart").append(h("header", {}, heading, owner, readout), linked);
  const showPair = createChartPair(byId("big-chart"), { location: 290, spread: 180 }, readout);
  const showCapability = createCapability(byId("capability"));

  const showChips = keyedChildren(
    byId("characteristics"),
    (/** @type {Chart} */ { characteristic }) => characteristic,
    (chart) => {
      const { characteristic } = chart;
      const pressed = () => {
        location.replace(chartLink(characteristic));
      };
      const element = h("button", { type: "button", class: "chip", onclick: pressed }, title(characteristic));
      return {
        element,
        update: () => element.setAttribute("aria-pressed", String(shown?.characteristic === characteristic)),
      };
    },
  );
  const showAlarms = keyedChildren(byId("alarms"), (/** @type {AlarmItem} */ { alarm }) => alarm.id, alarmItem);

  return ({ charts, capability, alarms, tickets }) => {
    const chart = pickedChart(charts, pick);
    shown = chart;
    showChips(Object.values(charts));
    if (chart === undefined) return;
    setText(heading, title(chart.characteristic));
    setText(owner, `owned by ${chart.owner}, version ${chart.version}`);
    showPair(chart);
    showCapability(capability[chart.characteristic]);

    const route = currentRoute();
    const ticket = tickets.find(({ number }) => number === route.ticket);
    linked.hidden = ticket === undefined;
    if (ticket !== undefined) {
      linkedTicket.href = ticketLink(ticket.number);
      setText(linkedTicket, `Ticket #${ticket.number}`);
      const hasLeft = ticket.point <= (chart.points.at(-1)?.number ?? 0) - visiblePoints;
      setText(linkedAlarm, `, point ${ticket.point}: ${ticket.text}.${hasLeft ? " The chart has moved past it." : ""}`);
    }
    const numbers = new Map(tickets.map(({ alarmId, number }) => [alarmId, number]));
    showAlarms(
      alarms
        .filter(({ characteristic }) => characteristic === chart.characteristic)
        .map((alarm) => ({ alarm, ticket: numbers.get(alarm.id), isLinked: alarm.id === ticket?.alarmId })),
    );
  };
}

/** An alarm, with its ticket's number once that is known. @typedef {{ alarm: Alarm, ticket: number | undefined, isLinked: boolean }} AlarmItem */

/** @param {AlarmItem} item */
function alarmItem({ alarm }) {
  const link = h("a");
  const element = h(
    "li",
    {},
    h("span", { class: "rule", title: `Nelson rule ${alarm.rule}` }, String(alarm.rule)),
    h("span", {}, title(alarm.text), h("small", {}, `point ${alarm.point} · ${alarm.station} · ${clock(alarm.atMs)}`)),
    link,
  );
  return {
    element,
    update(/** @type {AlarmItem} */ { ticket, isLinked }) {
      element.setAttribute("aria-current", String(isLinked));
      if (ticket === undefined) return;
      link.href = ticketLink(ticket);
      setText(link, `Ticket #${ticket}`);
    },
  };
}
