import { h, setText } from "./dom.js";
import { post } from "./post.js";

/** @typedef {import("../src/page/look.ts").NodeLook} NodeLook */

const states = { well: "well", cut: "cut off", frozen: "frozen", starting: "starting", gone: "killed" };

/** What can be done to a node in each state. */
const actions = /** @type {const} */ ({
  kill: { text: "Kill", done: "killed", when: ["well", "cut", "frozen"] },
  freeze: { text: "Freeze", done: "frozen", when: ["well", "cut"] },
  cut: { text: "Cut off", done: "cut off", when: ["well"] },
  mend: { text: "Mend", done: "well again", when: ["cut", "frozen", "gone"] },
});

/**
 * A card that shows a node and breaks it. `content` is the app's part of it.
 *
 * @param {string} id
 * @param {Element} content
 * @param {Element[]} more further buttons
 */
export function nodeCard(id, content, ...more) {
  const state = h("small");
  const buttons = Object.entries(actions).map(([type, { text, done, when }]) => {
    const onclick = () => post({ type, node: id }, `${id} is ${done}`);
    const button = h("button", { type: "button", class: type === "mend" ? "small primary" : "small", onclick }, text);
    return { button, when: /** @type {readonly string[]} */ (when) };
  });
  const element = h(
    "section",
    { class: "card node-card", "aria-label": `Node ${id}` },
    h("header", {}, h("i", { class: "dot" }), h("h2", {}, `Node ${id}`), state),
    content,
    h("div", { class: "buttons" }, ...buttons.map(({ button }) => button), ...more),
  );
  return {
    element,
    /** @param {NodeLook} node */
    update({ look }) {
      element.dataset.look = look;
      setText(state, states[look]);
      for (const { button, when } of buttons) button.disabled = !when.includes(look);
    },
  };
}
