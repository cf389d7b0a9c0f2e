import type { Duplex } from "node:stream";
import { type EndOptions, isRpcError } from "@pipit/core";
import { originOf, startPeerTimeout, warn, wrapsFault } from "@pipit/core/internal";
import { httpStatusOf } from "../../rules/codes.ts";
import { type Rejection, rejectUpgrade } from "../../websocket/upgrade.ts";
import type { Abortable } from "./node-connection.ts";

/**
 * A WebSocket handshake that waits for the application's hook, for at most `limits.handshakeTimeoutMs`. It stays pending
 * if its socket closes, so that a client cannot start any number of hooks by disconnecting.
 */
export class PendingUpgrade implements Abortable {
  readonly #socket: Duplex;
  readonly #onEnd: (isAccepted: boolean) => void;
  readonly #stopTimer: () => void;
  #isPending = true;

  /** @param onEnd called once, and never synchronously. If the handshake is not accepted, its socket is closing */
  constructor(
    socket: Duplex,
    hook: () => unknown,
    { clock, limits }: EndOptions,
    onEnd: (isAccepted: boolean) => void,
  ) {
    this.#socket = socket;
    this.#onEnd = onEnd;
    const timeout = { status: 503, message: "Timed out while checking the request (limits.handshakeTimeoutMs)" };
    this.#stopTimer = startPeerTimeout(clock, limits.handshakeTimeoutMs, () => this.#end(timeout));
    new Promise((resolve) => resolve(hook()))
      .then(() => undefined, toRejection)
      .then((rejection) => this.#end(rejection))
      .catch(warn);
  }

  destroy(): void {
    this.#end({ status: 503, message: "The server is shutting down" });
  }

  #end(rejection: Rejection | undefined): void {
    if (!this.#isPending) return;
    this.#isPending = false;
    this.#stopTimer();
    const socket = this.#socket;
    if (socket.destroyed) return this.#onEnd(false);
    if (rejection !== undefined) rejectUpgrade(socket, rejection);
    this.#onEnd(rejection === undefined);
  }
}

/** As for a handler, only an `RpcError` that the hook itself has created is meant for the client, unless it wraps a fault. */
function toRejection(thrown: unknown): Rejection {
  if (isRpcError(thrown) && thrown.record === undefined) {
    const status = httpStatusOf(thrown.code);
    if (!wrapsFault(thrown)) return { status, message: thrown.message };
    const origin = originOf(thrown)?.thrown;
    warn(origin);
    // A token service has refused this server, and not the client.
    const isOfTokenService = isRpcError(origin) && origin.raisedBy === "token service";
    return { status: isOfTokenService ? 500 : status, message: "Internal error" };
  }
  warn(thrown);
  return { status: 500, message: "Internal error" };
}
