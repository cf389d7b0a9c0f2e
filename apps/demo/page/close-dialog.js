import { byId, setText } from "./dom.js";
import { reasonOf, toast } from "./toast.js";

/**
 * The dialog that asks for a ticket's resolution. It stays open until the ticket is closed, or the user cancels. Typed text is kept until
 * its ticket is closed.
 *
 * @param {(ticket: number, resolution: string) => Promise<unknown>} closeTicket
 * @returns {(ticket: number) => void} opens the dialog
 */
export function createCloseDialog(closeTicket) {
  /** @type {HTMLDialogElement} */
  const dialog = byId("close-dialog");
  /** @type {HTMLInputElement} */
  const resolution = byId("resolution");
  const problem = byId("close-problem");
  const submit = byId("close-submit");
  /** The typed resolutions, by ticket. @type {Map<number, string>} */
  const drafts = new Map();
  /** The tickets whose call is running. @type {Set<number>} */
  const closing = new Set();
  let shown = 0;

  resolution.addEventListener("input", () => drafts.set(shown, resolution.value));
  byId("close-cancel").addEventListener("click", () => dialog.close());
  dialog.addEventListener("submit", (event) => {
    event.preventDefault();
    const text = resolution.value.trim();
    if (text === "") setText(problem, "Write what was done.");
    else if (!closing.has(shown)) void send(shown, text);
  });

  /** @param {number} ticket @param {string} text */
  async function send(ticket, text) {
    const isShown = () => dialog.open && shown === ticket;
    closing.add(ticket);
    setText(problem, "");
    updateSubmit();
    try {
      await closeTicket(ticket, text);
      drafts.delete(ticket);
      if (isShown()) dialog.close();
      toast(`Ticket ${ticket} is closed`, "done");
    } catch (error) {
      const reason = reasonOf(/** @type {import("pipit").RpcError} */ (error));
      if (isShown()) setText(problem, reason);
      else toast(reason, "problem");
    } finally {
      closing.delete(ticket);
      updateSubmit();
    }
  }

  function updateSubmit() {
    submit.setAttribute("aria-disabled", String(closing.has(shown)));
    // With the service down, the refusal comes only after the call's retries.
    setText(submit, closing.has(shown) ? "Closing…" : "Close the ticket");
  }

  return (ticket) => {
    shown = ticket;
    setText(byId("close-title"), `Close ticket #${ticket}`);
    setText(problem, "");
    resolution.value = drafts.get(ticket) ?? "";
    updateSubmit();
    dialog.showModal();
  };
}
