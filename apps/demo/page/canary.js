import { gateway } from "./client.js";
import { byId, h, setText } from "./dom.js";
import { count, percent } from "./format.js";
import { lookOf } from "./instance-buttons.js";
import { showResult } from "./toast.js";

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */
/** @typedef {import("../src/gateway/events.ts").Instance} Instance */

/** @type {Readonly<Record<string, (sum: (of: (instance: Instance) => number) => number) => string>>} */
const columns = {
  Instances: (sum) => count(sum(({ seen }) => Number(seen === "up"))),
  "Calls/s": (sum) => count(sum(({ callsPerSecond }) => callsPerSecond)),
  Share: (sum) => percent(sum(({ share }) => share)),
  Errors: (sum) => count(sum(({ failed }) => failed)),
};

/** Starts a canary, sets its share, and compares it with the stable instances. @returns {(state: PageState) => void} */
export function createCanary() {
  let isRunning = false;
  let isStarting = false;
  const start = h("button", { type: "button", class: "primary", id: "start-canary" }, "Start a canary");
  start.addEventListener("click", () => {
    if (isRunning || isStarting) return;
    isStarting = true;
    const call = gateway.startCanary({}).finally(() => {
      isStarting = false;
    });
    showResult(call, "Canary started");
  });
  const shares = [0, 10, 50, 100].map((value) => {
    const onclick = () => showResult(gateway.setCanaryShare({ percent: value }), `${value} % go to the canary`);
    return h("button", { type: "button", value, onclick }, `${value} %`);
  });
  const heads = Object.keys(columns);
  const groups = [undefined, "canary"].map((tag) => {
    const cells = heads.map((head) => h("td", { class: "number", "data-head": head }));
    const name = tag ?? "stable";
    return { tag, cells, row: h("tr", { "data-group": name }, h("th", { scope: "row" }, name), ...cells) };
  });
  const note = h("p", { class: "hint" }, "Retries stay with the canary and count as calls. Choose 0 % to roll back.");
  byId("canary").append(
    h(
      "div",
      { class: "buttons" },
      start,
      h("div", { class: "segments", role: "group", "aria-label": "Share of the canary" }, ...shares),
    ),
    h(
      "table",
      {},
      h("thead", {}, h("tr", {}, ...["Group", ...heads].map((head) => h("th", { scope: "col" }, head)))),
      h("tbody", {}, ...groups.map(({ row }) => row)),
    ),
    note,
  );

  return ({ instances, canaryPercent }) => {
    isRunning = instances.some((instance) => instance.tag !== undefined && lookOf(instance) !== "gone");
    note.hidden = !instances.some(({ tag, condition }) => tag !== undefined && condition === "failing");
    start.setAttribute("aria-disabled", String(isRunning || isStarting));
    for (const button of shares) button.setAttribute("aria-pressed", String(Number(button.value) === canaryPercent));
    for (const { tag, cells } of groups) {
      const own = instances.filter((instance) => instance.service === "inspection" && instance.tag === tag);
      for (const [i, text] of Object.values(columns).entries()) {
        setText(
          /** @type {Element} */ (cells[i]),
          text((of) => own.reduce((sum, instance) => sum + of(instance), 0)),
        );
      }
    }
  };
}
