import { gateway } from "./client.js";
import { byId, h, keyedChildren, setText } from "./dom.js";
import { countOf, duration } from "./format.js";
import { showResult } from "./toast.js";

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */
/** @typedef {import("../src/gateway/events.ts").TourStep} TourStep */

/** @type {Readonly<Record<string, string>>} */
const titles = { kill: "Kill", detect: "Detect", rebalance: "Rebalance", restart: "Restart" };

/** Shows the steps of the guided tour, with the times that it has measured. @returns {(state: PageState) => void} */
export function createTour() {
  const steps = h("ol", { class: "steps" });
  const play = h("button", { type: "button", class: "primary", id: "play-tour" }, "Play the tour");
  const verdict = h("p", { class: "verdict", role: "status" }, "");
  let running = false;
  play.addEventListener("click", () => {
    if (!running) showResult(gateway.playTour({}), "Tour started");
  });
  byId("tour").append(h("div", { class: "tour-start" }, play, verdict), steps);

  const show = keyedChildren(
    steps,
    (/** @type {TourStep} */ { id }) => id,
    ({ id }) => {
      const time = h("output", {}, "");
      const text = h("p", {}, "");
      const element = h("li", { "data-step": id }, h("b", {}, titles[id] ?? id), time, text);
      return {
        element,
        update(/** @type {TourStep} */ step) {
          element.dataset.state = step.state;
          setText(time, step.elapsedMs === undefined ? "" : duration(step.elapsedMs));
          setText(text, step.text);
        },
      };
    },
  );

  return ({ tour }) => {
    show(tour.steps);
    running = tour.state === "running";
    play.setAttribute("aria-disabled", String(running));
    setText(play, running ? "Playing…" : tour.state === "idle" ? "Play the tour" : "Play it again");
    const hasProblem = tour.isInterrupted || (tour.state === "done" && tour.failedCalls > 0);
    verdict.dataset.state = hasProblem ? "failed" : tour.state;
    setText(verdict, verdictOf(tour));
  };
}

/** @param {PageState["tour"]} tour */
function verdictOf({ state, target, failedCalls, isInterrupted }) {
  if (isInterrupted) return "Interrupted by a restart of the gateway";
  return {
    idle: "Kills one instance",
    running: `Target: ${target ?? "one instance"}`,
    done: `${countOf(failedCalls, "user call")} failed`,
    failed: "A step took too long",
  }[state];
}
