// Tested in test/integration/browser/page-return.long.test.ts.

/**
 * Calls `onReturn` when a page that was left or frozen runs again: after the Back button, or when a tab wakes.
 * The listeners capture, so that they run before the application's, which often make a call.
 *
 * @returns a function that removes the listeners, or `undefined` outside a page
 * @see https://wicg.github.io/page-lifecycle/
 */
export function observePageReturn(onReturn: () => void): (() => void) | undefined {
  const host: object = globalThis;
  // React Native has no global `EventTarget`, and simulated browsers copy `onpagehide` to an object that is none.
  if (!("onpagehide" in host && host instanceof EventTarget)) return undefined;
  // `pageshow` also fires after the first load, and follows `resume`, whose listeners may have opened a new socket.
  let hasLeft = false;
  const listener = ({ type }: Event): void => {
    if (type === "pagehide" || type === "freeze") hasLeft = true;
    else if (hasLeft) onReturn();
  };
  const types = ["pagehide", "freeze", "pageshow", "resume"];
  const options = { capture: true };
  for (const type of types) host.addEventListener(type, listener, options);
  return () => {
    for (const type of types) host.removeEventListener(type, listener, options);
  };
}
