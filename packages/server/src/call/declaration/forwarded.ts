// Tested in test/integration/server/reply-store-option.test.ts.
import type { Method } from "@pipit/core";
import { methodPath } from "@pipit/core/internal";

/** Marks the `once` handlers of `forward`. Registered, so that the server of another copy of Pipit finds it too. */
const forwardMark = Symbol.for("pipit.forwards.1");

/** Declares that a handler leaves it to a backend to run its `once` calls at most once. */
export function markForwarding<H extends object>(handler: H): H {
  return Object.assign(handler, { [forwardMark]: true });
}

/** Whether `forward` has made the handler, for a `once` method. */
export function isForwarding(handler: object): boolean {
  return forwardMark in handler;
}

/** @throws TypeError if a `once` method among the handlers of a server without `replyStore` needs one */
export function assertNeedsNoStore(
  entries: Iterable<{ readonly method: Method; readonly isForwarded?: boolean }>,
): void {
  for (const { method, isForwarded } of entries) {
    if (method.idempotency !== "once" || isForwarded === true) continue;
    throw new TypeError(
      `The once method ${methodPath(method)} needs the server option replyStore, or a retry runs again after a restart. ` +
        "Pass postgresReplyStore(pool) or databaseReplyStore(...). " +
        "In a test, or if the server's data is in memory too, pass memoryReplyStore() from pipit/server",
    );
  }
}
