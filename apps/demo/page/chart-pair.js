import { describe, limitsText, partsText, pointText } from "./chart-text.js";
import { createControlChart, panelNames } from "./control-chart.js";
import { h, setText } from "./dom.js";

/** @typedef {import("../src/gateway/events.ts").Chart} Chart */

/**
 * Appends the location chart and the spread chart of a characteristic, with their limits and the counts of parts.
 *
 * @param {HTMLElement} parent
 * @param {{ location: number, spread: number }} heights in pixels
 * @param {HTMLElement} readout shows the point under the pointer, or else the newest point
 * @returns {(chart: Chart) => void}
 */
export function createChartPair(parent, heights, readout) {
  /** @type {Chart | undefined} */
  let shown;
  /** @type {number | undefined} */
  let hovered;
  /** @param {number | undefined} index */
  function onPoint(index) {
    hovered = index;
    if (shown !== undefined) setText(readout, pointText(shown, hovered));
  }

  const parts = h("p", { class: "parts" }, "");
  parent.append(parts);
  const panels = /** @type {const} */ (["location", "spread"]).map((panel) => {
    const name = h("h3", {}, "");
    const limits = h("small", { class: "limits" }, "");
    const picture = h("div", { class: "plot", role: "img" });
    parent.append(h("div", { class: "panel-head" }, name, limits), picture);
    const plot = createControlChart(picture, { panel, height: heights[panel], pair: parent.id, onPoint });
    return { panel, name, limits, picture, plot };
  });

  return (chart) => {
    shown = chart;
    setText(parts, partsText(chart));
    setText(readout, pointText(chart, hovered));
    for (const { panel, name, limits, picture, plot } of panels) {
      setText(name, panelNames[chart.kind][panel]);
      setText(limits, limitsText(chart, panel));
      picture.setAttribute("aria-label", `${panelNames[chart.kind][panel]}: ${describe(chart, panel)}`);
      plot.show(chart);
    }
  };
}
