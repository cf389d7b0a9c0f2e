import { createChartPair } from "./chart-pair.js";
import { pickedChart } from "./charts-view.js";
import { byId, h, keyedChildren, setText } from "./dom.js";
import { title } from "./format.js";

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */

/**
 * The control chart beside the services. It names the instance that owns it, so that the user can kill that instance and watch.
 *
 * @param {{ characteristic: string | undefined }} pick shared with the view of the charts
 * @param {(characteristic: string) => void} onPick
 * @returns {(state: PageState) => void}
 */
export function createLiveChart(pick, onPick) {
  const card = byId("live-chart");
  const select = /** @type {HTMLSelectElement} */ (byId("live-characteristic"));
  select.addEventListener("change", () => onPick(select.value));
  const showOptions = keyedChildren(
    select,
    (/** @type {string} */ name) => name,
    (name) => ({ element: h("option", { value: name }, title(name)), update() {} }),
  );
  const readout = h("span", {}, "");
  const owner = h("span", {}, "");
  const showPair = createChartPair(card, { location: 205, spread: 125 }, readout);
  card.append(h("footer", { class: "hint" }, readout, owner));

  return ({ charts }) => {
    showOptions(Object.keys(charts));
    const chart = pickedChart(charts, pick);
    if (chart === undefined) return;
    // An assignment would disturb the list while it is open.
    if (select.value !== chart.characteristic) select.value = chart.characteristic;
    setText(owner, chart.owner && `owned by ${chart.owner}`);
    showPair(chart);
  };
}
