// Tested in packages/client/src/query/mutation-fn.test.ts.
import { isRpcError, type MetadataInit, type Method, systemRandom } from "@pipit/core";
import { callHasRun, type KeyOffer, toHex } from "@pipit/core/internal";
import { metadataText } from "../support/metadata-text.ts";

/** The automatic idempotency key of one attempt of a mutation. It is replaced when a server has answered. */
export class MutationKey implements KeyOffer {
  readonly method: Method;
  readonly request: unknown;
  key: string;
  isOpen: boolean;
  isTaken = false;
  /** Whether {@link onFailed} has been called. */
  hasFailed = false;
  /** The metadata of the last call that has had the key. A wrapper of the client may add some, such as a tenant. */
  #metadata: string | undefined;

  /** @param last the mutation's previous attempt, if its result is unknown */
  constructor(method: Method, request: unknown, last: MutationKey | undefined) {
    this.method = method;
    this.request = request;
    const isRetry = last?.method === method && Object.is(last.request, request);
    this.key = isRetry ? last.key : createKey();
    this.isOpen = isRetry;
    this.#metadata = isRetry ? last.#metadata : undefined;
  }

  onTaken(metadata: MetadataInit | undefined): void {
    const text = metadataText(metadata);
    if (text === this.#metadata) return;
    // Other metadata may mean another write.
    this.#metadata = text;
    this.key = createKey();
    this.isOpen = false;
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
  // A refusal says nothing about earlier attempts. A wrapper's own error may replace a stored error.
  if (!isRpcError(error) || error.handled === "no") return wasOpen;
  // A server also reports the timeout of a handler that is still running. Only a second timeout may be a stored error.
  if (error.code === "deadline_exceeded" && !wasOpen) return true;
  // An unreadable reply has no server message.
  if (error.handled !== "yes" || error.serverMessage === undefined) return true;
  // The call has run, and only its stored reply is unusable. A gateway passes on that code, but not the message.
  return error.code === "data_loss" && (wasOpen || error.serverMessage.startsWith(callHasRun));
}
