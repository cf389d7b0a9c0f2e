import { recall, remember } from "./choices.js";
import { gateway } from "./client.js";
import { createCloseDialog } from "./close-dialog.js";
import { byId, h, keyedChildren, setText } from "./dom.js";
import { count, countOf } from "./format.js";
import { currentRoute } from "./route.js";
import { rowText, ticketRow } from "./ticket-row.js";

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */
/** @typedef {import("../src/gateway/events.ts").Ticket} Ticket */

const heads = ["Ticket", "Opened", "Description", "State", "Actions"];

/** @typedef {{ id: string, label: string, states: readonly Ticket["state"][], onlyMine?: true }} Filter */
/** @type {readonly [Filter, ...Filter[]]} */
const filters = [
  { id: "pending", label: "Pending", states: ["open", "assigned"] },
  { id: "open", label: "Open", states: ["open"] },
  { id: "mine", label: "Mine", states: ["assigned"], onlyMine: true },
  { id: "closed", label: "Closed", states: ["closed"] },
];

/**
 * Shows the non-conformance tickets. Rows are added and removed only when the user asks for it, since a button must not move just before
 * it is pressed, and a finger gives no warning. The rows themselves stay up to date.
 *
 * @returns {(state: PageState) => void}
 */
export function createTicketsView() {
  let filter = filters.find(({ id }) => id === recall("ticket-filter")) ?? filters[0];
  /** @type {PageState | undefined} */
  let last;
  /** Empty to have the next drawing fill it. @type {readonly Ticket[]} */
  let shown = [];

  /** @type {HTMLInputElement} */
  const search = byId("ticket-search");
  /** @type {HTMLInputElement} */
  const name = byId("assignee");
  const you = () => name.value.trim() || "Operator";
  name.value = recall("assignee") ?? "Ada";
  name.addEventListener("input", () => {
    remember("assignee", name.value);
    refresh();
  });
  search.addEventListener("input", leaveLink);
  byId("ticket-all").addEventListener("click", leaveLink);
  byId("ticket-refresh").addEventListener("click", refresh);
  addEventListener("hashchange", refresh);

  const segments = filters.map((each) => {
    const number = h("small", {}, "");
    const element = h("button", { type: "button", "data-filter": each.id }, `${each.label} `, number);
    element.addEventListener("click", () => {
      filter = each;
      remember("ticket-filter", each.id);
      leaveLink();
    });
    return { each, number, element };
  });
  byId("ticket-filter").append(...segments.map(({ element }) => element));

  const body = h("tbody");
  const none = h("p", { class: "empty" }, "No tickets");
  byId("ticket-list").append(
    h(
      "table",
      { class: "stacking" },
      h("thead", {}, h("tr", {}, ...heads.map((head) => h("th", { scope: "col" }, head)))),
      body,
    ),
    none,
  );
  const askResolution = createCloseDialog((ticket, resolution) =>
    gateway.closeTicket({ ticket, assignee: you(), resolution }),
  );
  const showRows = keyedChildren(
    body,
    (/** @type {Ticket} */ { number }) => String(number),
    (ticket) => ticketRow(ticket, you, askResolution),
  );

  function refresh() {
    shown = [];
    if (last !== undefined) show(last);
  }

  /** Shows the list in place of the one ticket that a link points to. */
  function leaveLink() {
    if (currentRoute().ticket !== undefined) location.hash = "#tickets";
    refresh();
  }

  /** The tickets of a filter that the page has, and how many the service has. @param {PageState} state @param {Filter} of */
  function select({ tickets, ticketCounts }, { states, onlyMine }) {
    const known = tickets.filter(({ state, assignee }) => states.includes(state) && (!onlyMine || assignee === you()));
    return { known, total: onlyMine ? known.length : states.reduce((sum, state) => sum + ticketCounts[state], 0) };
  }

  /** @param {PageState} state */
  function show(state) {
    last = state;
    const linked = currentRoute().ticket;
    for (const { each, number, element } of segments) {
      setText(number, count(select(state, each).total));
      element.setAttribute("aria-pressed", String(linked === undefined && filter === each));
    }
    const { known, total } = select(state, filter);
    const wanted =
      linked === undefined
        ? known.filter((ticket) => matches(ticket, search.value))
        : state.tickets.filter(({ number }) => number === linked);
    const byNumber = new Map(state.tickets.map((ticket) => [ticket.number, ticket]));
    shown = shown.length === 0 ? wanted : shown.map((ticket) => byNumber.get(ticket.number) ?? ticket);
    showRows(shown);
    none.hidden = shown.length > 0;

    const numbers = new Set(shown.map(({ number }) => number));
    const added = wanted.filter(({ number }) => !numbers.has(number)).length;
    setText(byId("ticket-status"), linked === undefined ? listStatus(known, total) : linkStatus(linked));
    setText(byId("ticket-refresh"), added === 0 ? "Refresh" : `Show ${count(added)} new`);
    byId("ticket-refresh").hidden = linked !== undefined;
    byId("ticket-all").hidden = linked === undefined;
  }

  /** Counts the rows. A row stays in the list when its ticket leaves the filter. @param {readonly Ticket[]} known @param {number} total */
  function listStatus(known, total) {
    const inFilter = new Set(known.map(({ number }) => number));
    const left = shown.filter(({ number }) => !inFilter.has(number)).length;
    if (left === 0) return `Showing ${count(shown.length)} of ${countOf(total, "ticket")}`;
    return `Showing ${count(shown.length)} (${count(left)} no longer ${filter.label.toLowerCase()})`;
  }

  /** The page has only the recent tickets, so it cannot tell an old one from one that never existed. @param {number} linked */
  function linkStatus(linked) {
    return shown.length > 0 ? `Showing only ticket #${linked}` : `No recent ticket has the number ${linked}`;
  }
  return show;
}

/**
 * A number finds that ticket. Other text is looked for in the text of its row.
 *
 * @param {Ticket} ticket
 * @param {string} search
 */
function matches(ticket, search) {
  const wanted = normalized(search);
  if (/^#?\d+$/.test(wanted)) return ticket.number === Number(wanted.replace("#", ""));
  return wanted === "" || normalized(rowText(ticket)).includes(wanted);
}

/** Text that is copied from a row has tabs and line breaks between its parts. @param {string} text */
function normalized(text) {
  return text.trim().replaceAll(/\s+/g, " ").toLowerCase();
}
