import { gateway } from "./client.js";
import { h, setText } from "./dom.js";
import { clock, title } from "./format.js";
import { chartLink } from "./route.js";
import { showResult } from "./toast.js";

/** @typedef {import("../src/gateway/events.ts").Ticket} Ticket */

/**
 * A ticket's row. Its buttons stay in their places, and those that do not apply are disabled. They use `aria-disabled`, so that a button
 * keeps the keyboard's focus when its own action disables it.
 *
 * @param {Ticket} ticket
 * @param {() => string} you returns the user's name
 * @param {(ticket: number) => void} askResolution
 */
export function ticketRow(ticket, you, askResolution) {
  const { number, openedAtMs, characteristic, station, rule, text } = ticket;
  const state = h("td", { "data-head": "State" }, "");
  const assign = button("Assign to me", () =>
    showResult(gateway.assignTicket({ ticket: number, assignee: you() }), `Ticket ${number} assigned to ${you()}`),
  );
  const release = button("Give back", () =>
    showResult(gateway.releaseTicket({ ticket: number, assignee: you() }), `Ticket ${number} is open again`),
  );
  const close = button("Close…", () => askResolution(number));
  const alarm = h("a", { href: chartLink(characteristic, number) }, alarmText(ticket));
  const element = h(
    "tr",
    { "data-ticket": number },
    h("th", { scope: "row" }, `#${number}`),
    h("td", { "data-head": "Opened" }, clock(openedAtMs)),
    h(
      "td",
      { "data-head": "Description" },
      h("span", { class: "rule", title: `Nelson rule ${rule}` }, String(rule)),
      h("div", {}, alarm, " ", h("small", {}, station), h("p", {}, title(text))),
    ),
    state,
    h("td", { "data-head": "Actions" }, h("div", { class: "buttons" }, assign, release, close)),
  );
  return {
    element,
    update(/** @type {Ticket} */ current) {
      element.dataset.state = current.state;
      setText(state, stateText(current));
      const isOpen = current.state === "open";
      const isMine = current.state === "assigned" && current.assignee === you();
      assign.setAttribute("aria-disabled", String(!isOpen));
      release.setAttribute("aria-disabled", String(!isMine));
      close.setAttribute("aria-disabled", String(!isOpen && !isMine));
    },
  };
}

/** The text of a ticket's row, without its buttons. @param {Ticket} ticket */
export function rowText(ticket) {
  const { number, openedAtMs, rule, station, text } = ticket;
  return [`#${number}`, clock(openedAtMs), rule, alarmText(ticket), station, text, stateText(ticket)].join(" ");
}

/** @param {Ticket} ticket */
function alarmText({ characteristic, point }) {
  return `${title(characteristic)}, point ${point}`;
}

/** @param {Ticket} ticket */
function stateText({ state, assignee, resolution }) {
  return [state, assignee, resolution].filter(Boolean).join(" · ");
}

/** @param {string} label @param {() => void} act */
function button(label, act) {
  const element = h("button", { type: "button", class: "small" }, label);
  element.addEventListener("click", () => {
    if (element.getAttribute("aria-disabled") !== "true") act();
  });
  return element;
}
