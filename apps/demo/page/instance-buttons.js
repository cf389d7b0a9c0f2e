import { gateway } from "./client.js";
import { h, setText } from "./dom.js";
import { outcomes, showResult } from "./toast.js";

/** @typedef {import("../src/gateway/events.ts").Instance} Instance */
/** @typedef {import("../src/gateway/events.ts").Condition} Condition */
/** @typedef {import("../src/gateway/contract.ts").Fault} Fault */

/** @typedef {{ fault: Fault, label: string, hint: string, from: readonly Condition[] }} Action */

/** `undo` takes the place of an action while it applies. @type {readonly (Action & { undo?: Action })[]} */
const faults = [
  {
    fault: "kill",
    label: "Kill",
    hint: "SIGKILL",
    from: ["running", "slow", "failing", "frozen", "offline", "draining"],
  },
  {
    fault: "freeze",
    label: "Freeze",
    hint: "SIGSTOP: its sockets stay open, but it does not answer",
    from: ["running", "slow", "failing"],
  },
  { fault: "slow", label: "Slow", hint: "Every call takes longer", from: ["running", "failing"] },
  { fault: "fail", label: "Fail", hint: "Every call fails", from: ["running", "slow"] },
  {
    fault: "drain",
    label: "Drain",
    hint: "Graceful shutdown, as on SIGTERM",
    from: ["running", "slow", "failing", "offline"],
  },
  {
    fault: "offline",
    label: "Offline",
    hint: "Takes it out of rotation; the process keeps running",
    from: ["running", "slow", "failing"],
    undo: { fault: "online", label: "Online", hint: "Puts it back into rotation", from: ["offline"] },
  },
  { fault: "recover", label: "Recover", hint: "Ends the fault", from: ["slow", "failing", "frozen"] },
  { fault: "restart", label: "Restart", hint: "Starts it again under the same name", from: ["crashed", "stopped"] },
];

/** @typedef {{ faults: readonly Fault[], reason: string }} Omission */

/** @type {Omission} */
const ofCallers = {
  faults: ["slow", "fail", "offline"],
  reason: "It only makes calls, so it has no Slow, Fail or Offline.",
};

/** The faults that would move no calls of a service, and so have no button. @type {Readonly<Record<string, Omission>>} */
export const omitted = {
  stations: ofCallers,
  operators: ofCallers,
  charts: { faults: ["slow"], reason: "It has no Slow: a chart stays with its owner, however slow that is." },
};

/**
 * The buttons that cause and end faults of an instance. They stay in the same places; those that do not apply now are disabled.
 * They use `aria-disabled`, so that a button keeps the keyboard's focus when its own action disables it.
 *
 * @returns {{ element: HTMLElement, update: (instance: Instance) => void }}
 */
export function instanceButtons() {
  /** @type {Instance | undefined} */
  let current;
  const buttons = faults.map((first) => {
    const { undo } = first;
    /** @param {Instance} instance */
    const actionFor = ({ condition }) => (undo?.from.includes(condition) ? undo : first);
    const button = h("button", { type: "button", class: `small ${first.fault}` }, first.label);
    button.addEventListener("click", () => {
      if (current === undefined) return;
      const { fault, label, from } = actionFor(current);
      if (!from.includes(current.condition)) return;
      showResult(gateway[fault]({ instance: current.id }), `${current.id} ${outcomes[label]}`);
    });
    return { button, actionFor };
  });
  return {
    element: h("div", { class: "buttons", role: "group" }, ...buttons.map(({ button }) => button)),
    update(instance) {
      if (current?.id === instance.id && current.condition === instance.condition) return;
      current = instance;
      for (const { button, actionFor } of buttons) {
        const { fault, label, hint, from } = actionFor(instance);
        setText(button, label);
        button.hidden = omitted[instance.service]?.faults.includes(fault) ?? false;
        button.title = hint;
        button.dataset.fault = fault;
        button.setAttribute("aria-disabled", String(!from.includes(instance.condition)));
        button.setAttribute("aria-label", `${label} ${instance.id}`);
      }
    },
  };
}

/**
 * How an instance is displayed: by its true condition, or for a running one by its state in the registry.
 *
 * @param {Instance} instance
 * @returns {string}
 */
export function lookOf({ condition, seen }) {
  if (condition === "crashed" || condition === "stopped") return "gone";
  if (condition !== "running") return condition;
  return seen === "up" ? "well" : seen;
}

/**
 * An instance's condition in the words of the buttons.
 *
 * @param {Instance} instance
 */
export function conditionText({ condition }) {
  return condition === "crashed" ? "killed" : condition;
}
