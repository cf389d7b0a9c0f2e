// Tested in packages/client/src/query/mutation-fn.test.ts.
import { isRpcError, systemRandom } from "@pipit/core";
import { callHasRun, type KeyOffer, toHex } from "@pipit/core/internal";
import { sameBytes } from "../support/same-bytes.ts";

/** The automatic idempotency key of one attempt of a mutation. It is replaced when a server has answered. */
export class MutationKey implements KeyOffer {
  key: string;
  isOpen: boolean;
  isTaken = false;
  /** Whether {@link onFailed} has been called. */
  hasFailed = false;
  /** The encoded request of the last attempt that was sent. */
  #request: Uint8Array | undefined;

  /** @param open the key of the previous attempt, if its result is unknown */
  constructor(open: MutationKey | undefined) {
    this.key = open?.key ?? createKey();
    this.isOpen = open !== undefined;
    this.#request = open === undefined ? undefined : open.#request;
  }

  keyFor(request: Uint8Array | undefined): string {
    if (request === undefined) return this.key;
    if (this.#request !== undefined && !sameBytes(this.#request, request)) {
      this.key = createKey();
      this.isOpen = false;
    }
    this.#request = request;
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
  if (error.handled !== "yes" || error.serverMessage === undefined) return true;
  // The call has run, and only its stored reply is unusable. A gateway passes on that code, but not the message.
  return error.code === "data_loss" && (wasOpen || error.serverMessage.startsWith(callHasRun));
}
