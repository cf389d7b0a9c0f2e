import type { Clock, Method } from "@pipit/core";
import type { ReplyClaimRequest, StoredReply } from "./reply-store.ts";

/*
 * What the server and Pipit's stores exchange beyond `ReplyStore`, so that only the stores import the code for
 * other versions of a contract. A symbol survives a wrapper's `{ ...request }`, but is no column in a user's own store.
 */

/** The key of the called method in a claim request. */
export const calledMethod: unique symbol = /* @__PURE__ */ Symbol.for("pipit.calledMethod.1");

/** The key of the flag, in a claim request, that another process may have run the call. */
export const mayHaveRunElsewhere: unique symbol = /* @__PURE__ */ Symbol.for("pipit.mayHaveRunElsewhere.1");

/** The key of the server's clock in a claim request. */
export const serverClock: unique symbol = /* @__PURE__ */ Symbol.for("pipit.serverClock.1");

/** The key of the function that converts a stored result. */
export const convertBytes: unique symbol = /* @__PURE__ */ Symbol.for("pipit.convertBytes.1");

/** A claim request as the server makes it. */
export interface MethodClaimRequest extends ReplyClaimRequest {
  /** Returns the method without its validators. A function, so that logging a request does not print the contract. */
  readonly [calledMethod]?: () => Method;
  /** If true, a store that only this process uses cannot take a key that it lacks for a new call. */
  readonly [mayHaveRunElsewhere]?: boolean;
  /** Returns the server's clock. A function, so that logging a request does not print a virtual clock's timers. */
  readonly [serverClock]?: () => Clock;
}

/** A stored result that another version of the contract may have written. */
export type ConvertibleReply = StoredReply & {
  /**
   * Converts the reply, or the error's data, to the called method's encoding. The server calls it, and not the store,
   * because a wrapper of the store may have to decrypt the bytes first.
   *
   * @throws RpcError `data_loss` if the method's schema cannot represent the message
   */
  readonly [convertBytes]?: (bytes: Uint8Array) => Uint8Array;
};
