// Tested in packages/client/src/query/mutation-fn.test.ts.
import { isRpcError, systemRandom } from "@pipit/core";
import { callHasRun, type KeyOffer, toHex } from "@pipit/core/internal";
import { hidesLostConnection } from "../support/hides-lost-connection.ts";
import { sameItems } from "../support/same-items.ts";

/** The automatic idempotency key of one attempt of a mutation. It is replaced when a server has answered. */
export class MutationKey implements KeyOffer {
  key: string;
  isOpen: boolean;
  isTaken = false;
  /** Whether {@link onFailed} has been called. */
  hasFailed = false;
  /** What the last attempt sent. Files cannot change, so they are compared by identity. */
  #sent: { readonly request: Uint8Array; readonly files: readonly object[] } | undefined;

  /** @param open the key of the previous attempt, if its result is unknown */
  constructor(open: MutationKey | undefined) {
    this.key = open?.key ?? createKey();
    this.isOpen = open !== undefined;
    this.#sent = open === undefined ? undefined : open.#sent;
  }

  keyFor(request: Uint8Array | undefined, files: readonly object[] = []): string {
    if (request === undefined) return this.key;
    const last = this.#sent;
    this.#sent = { request, files };
    if (last !== undefined && !(sameItems(last.request, request) && sameItems(last.files, files))) {
      this.key = createKey();
      this.isOpen = false;
    }
    return this.key;
  }

  onFailed(error: unknown): void {
    this.hasFailed = true;
    this.isOpen = isOpenAfter(error, this.isOpen);
    if (!this.isOpen) this.key = createKey();
  }
}

function createKey(): string {
  return toHex(systemRandom.bytes(16));
}

/** A server's own error closes a key: the error may be stored, and every retry with that key would get it again. */
function isOpenAfter(error: unknown, wasOpen: boolean): boolean {
  // A refusal says nothing about earlier attempts. An interceptor's own error may replace a stored error.
  if (!isRpcError(error) || error.handled === "no") return wasOpen;
  // A server also reports the timeout of a handler that is still running. Only a second timeout may be a stored error.
  if (error.code === "deadline_exceeded" && !wasOpen) return true;
  // An unreadable reply has no server message.
  if (error.handled !== "yes" || error.serverMessage === undefined || hidesLostConnection(error)) return true;
  // The call has run, and only its stored reply is unusable. A gateway passes on that code, but not the message.
  return error.code === "data_loss" && (wasOpen || error.serverMessage.startsWith(callHasRun));
}
