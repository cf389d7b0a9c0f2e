import { byId } from "./dom.js";

/** How long a message is shown, in milliseconds. */
const toastMs = 4000;

/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;

/** @param {string} text @param {"done" | "problem"} kind */
export function toast(text, kind) {
  const element = byId("toast");
  element.textContent = text;
  element.dataset.kind = kind;
  element.classList.add("shown");
  clearTimeout(timer);
  timer = setTimeout(() => element.classList.remove("shown"), toastMs);
}

/**
 * Shows the result of a button's call as a message.
 *
 * @param {Promise<unknown>} call
 * @param {string} done the message after success
 */
export function showResult(call, done) {
  call.then(
    () => toast(done, "done"),
    (error) => toast(reasonOf(error), "problem"),
  );
}

/**
 * Why a button's call failed, for the user. The error's own message has the method, the address and the attempt.
 *
 * @param {{ serverMessage?: string | undefined, handled?: string | undefined }} error an RpcError
 */
export function reasonOf({ serverMessage, handled }) {
  if (serverMessage !== undefined) return serverMessage;
  return handled === "no"
    ? "The page has no connection to its server. Try again in a moment."
    : "The server did not answer. Check whether the action was done.";
}

/**
 * The message after each button that causes or ends a fault, by its label. All apps use the same words.
 *
 * @type {Readonly<Record<string, string>>}
 */
export const outcomes = {
  Kill: "was killed",
  Freeze: "is frozen",
  Partition: "is partitioned",
  Slow: "is slow",
  Fail: "is failing",
  Drain: "is draining",
  Offline: "is out of rotation",
  Online: "is back in rotation",
  Recover: "has recovered",
  Restart: "was restarted",
};
