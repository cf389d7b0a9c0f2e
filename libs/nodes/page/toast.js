import { byId } from "./dom.js";

/** How long a message is shown, in milliseconds. */
const toastMs = 4000;

/** @type {ReturnType<typeof setTimeout> | undefined} */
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
 * Shows the result of a button's call as a message.
 *
 * @param {Promise<unknown>} call
 * @param {string} done the message after success
 */
export function showResult(call, done) {
  call.then(
    () => toast(done, "done"),
    // An RpcError's message starts with the method, which means nothing to a user.
    (/** @type {Error} */ error) => toast(error.message.replace(/^[\w.]+\/\w+: /, ""), "problem"),
  );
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
