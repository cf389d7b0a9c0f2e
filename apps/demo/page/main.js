import { createCanary } from "./canary.js";
import { createChartsView, createMinis } from "./charts-view.js";
import { recall, remember } from "./choices.js";
import { gateway } from "./client.js";
import { createClusterView } from "./cluster-view.js";
import { byId } from "./dom.js";
import { follow } from "./follow.js";
import { createJournal } from "./journal.js";
import { createKpis } from "./kpis.js";
import { createLiveChart } from "./live-chart.js";
import { chartLink, currentRoute } from "./route.js";
import { createSensors } from "./sensors.js";
import { createServicesMap } from "./services-map.js";
import { emptyState, reduce } from "./state.js";
import { createTicketsView } from "./tickets-view.js";
import { createTour } from "./tour.js";
import { createTraffic } from "./traffic.js";

/* The page has one state, which follows the gateway's events, and views that draw parts of it. Only the visible view is drawn. */

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */

/** What the user has selected. Only this page knows it, so it is not in the state. */
const pick = {
  /** @type {string | undefined} */ selected: undefined,
  /** @type {string | undefined} */ characteristic: recall("characteristic"),
};

let state = emptyState;
let current = "overview";
let isScheduled = false;
/** Scrolls to a view that was just opened, once it is drawn. @type {(() => void) | undefined} */
let scroll;
/** Whether the address has changed since the last drawing. */
let hasNavigated = false;

const kpis = createKpis();
/** @type {Readonly<Record<string, readonly ((state: PageState) => void)[]>>} */
const views = {
  overview: [
    createServicesMap(pick, draw),
    createLiveChart(pick, pickCharacteristic),
    createTour(),
    createCanary(),
    createSensors(),
    createTraffic(pick),
    createJournal(),
    createMinis((characteristic) => {
      location.hash = chartLink(characteristic);
    }),
  ],
  charts: [createChartsView(pick)],
  cluster: [createClusterView()],
  tickets: [createTicketsView()],
};

/** @param {string} characteristic */
function pickCharacteristic(characteristic) {
  pick.characteristic = characteristic;
  remember("characteristic", characteristic);
  draw();
}

function showView() {
  const { view, characteristic, ticket } = currentRoute();
  if (characteristic !== undefined) pickCharacteristic(characteristic);
  if (Object.hasOwn(views, view) && view !== current) {
    current = view;
    // On a phone, the totals would fill the screen in place of what a link points to.
    const isLink = characteristic !== undefined || ticket !== undefined;
    scroll = isLink ? () => byId(`view-${view}`).scrollIntoView() : () => scrollTo(0, 0);
  }
  for (const name of Object.keys(views)) byId(`view-${name}`).hidden = name !== current;
  // The introduction is above the totals, which all views share, so it is not inside its view.
  byId("intro").hidden = current !== "overview";
  for (const link of document.querySelectorAll("nav a")) {
    if (link.getAttribute("href") === `#${current}`) link.setAttribute("aria-current", "page");
    else link.removeAttribute("aria-current");
  }
  draw();
}

/** Draws at most once per animation frame, and so not at all while the page is in the background. */
function draw() {
  if (isScheduled) return;
  isScheduled = true;
  requestAnimationFrame(() => {
    isScheduled = false;
    kpis(state);
    for (const update of views[current] ?? []) update(state);
    scroll?.();
    scroll = undefined;
    if (hasNavigated) keepFocus();
    hasNavigated = false;
  });
}

/** A link often hides itself, with its view. The keyboard then continues in the view that is open, and not at the top of the page. */
function keepFocus() {
  const focused = document.activeElement;
  if (focused === document.body || !focused?.checkVisibility()) byId(`view-${current}`).focus({ preventScroll: true });
}

void follow(
  () => gateway.watch({}),
  (events) => {
    state = events.reduce(reduce, state);
    draw();
  },
);
addEventListener("hashchange", () => {
  hasNavigated = true;
  showView();
});
// The fragment names the view, so the skip link must not replace it.
document.querySelector(".skip")?.addEventListener("click", (event) => {
  event.preventDefault();
  byId("content").focus();
});
showView();
