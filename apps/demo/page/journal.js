import { byId, h, keyedChildren } from "./dom.js";
import { clock } from "./format.js";

/** @typedef {import("../src/gateway/events.ts").PageState} PageState */
/** @typedef {import("../src/gateway/events.ts").JournalEntry} JournalEntry */

/** Shows the journal: actions and their effects, newest first. @returns {(state: PageState) => void} */
export function createJournal() {
  const show = keyedChildren(
    byId("journal"),
    // A restarted gateway counts from 1 again.
    (/** @type {JournalEntry} */ { id, atMs }) => `${id} ${atMs}`,
    (entry) => ({
      element: h(
        "li",
        { "data-kind": entry.kind },
        h("time", {}, clock(entry.atMs)),
        h("span", { class: "kind" }, entry.kind),
        h("span", {}, entry.text),
      ),
      update() {},
    }),
  );
  /** @type {PageState["journal"] | undefined} */
  let shown;
  return ({ journal }) => {
    if (journal === shown) return;
    shown = journal;
    show(journal.slice(0, 40));
  };
}
