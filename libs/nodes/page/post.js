import { byId } from "./dom.js";

/** How long a message is shown, in milliseconds. */
const toastMs = 4000;

/** @type {number | undefined} */
let timer;

/** @param {string} text @param {"done" | "problem"} kind */
function toast(text, kind) {
  const element = byId("toast");
  element.textContent = text;
  element.dataset.kind = kind;
  element.classList.add("shown");
  clearTimeout(timer);
  timer = setTimeout(() => element.classList.remove("shown"), toastMs);
}

/**
 * Sends what a button asks for to the server, and shows the result as a message. Its effects arrive as events, as on every other open page.
 *
 * @param {object} action
 * @param {string} done the message after success
 */
export async function post(action, done) {
  try {
    const response = await fetch("/actions", {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify(action),
    });
    /** @type {{ error?: string }} */
    const { error } = await response.json();
    if (error === undefined) toast(done, "done");
    else toast(error, "problem");
  } catch {
    toast("The server of this page does not answer", "problem");
  }
}
