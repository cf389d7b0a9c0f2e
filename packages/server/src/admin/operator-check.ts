import { type Context, RpcError } from "@pipit/core";
import { describeValue, methodPath } from "@pipit/core/internal";
import { sha256Hex } from "../once/digest.ts";

/** Shortest token, in characters. Nothing limits how often a caller may guess. */
const minTokenChars = 16;

/** Who may call the admin service. At least one rule is required, and a call must pass each rule that is given. */
export interface OperatorRules {
  /** A secret of at least 16 characters, which callers send as the metadata `authorization: Bearer TOKEN`. */
  readonly token?: string | undefined;
  /**
   * Decides whether the caller is an operator, usually by `context.user` or `context.peer.identity`. Only `true` allows
   * the call. Do not trust `context.peer.address`: behind a proxy on the same machine, every caller is on loopback.
   */
  readonly authorize?: ((context: Context) => boolean | PromiseLike<boolean>) | undefined;
}

/**
 * Returns a function that rejects with `permission_denied` unless a call passes the rules.
 *
 * @throws TypeError if there is no rule, or one is malformed
 */
export function operatorCheck(rules: OperatorRules): (context: Context) => Promise<void> {
  const { token, authorize } = rules;
  // A rule that is present but undefined, as from an unset environment variable, must not be skipped.
  if ("token" in rules && (typeof token !== "string" || token.length < minTokenChars)) {
    throw new TypeError(`Option token: expected a string of at least ${minTokenChars} characters`);
  }
  if ("authorize" in rules && typeof authorize !== "function") {
    throw new TypeError(`Option authorize: expected a function, got ${describeValue(authorize)}`);
  }
  if (token === undefined && authorize === undefined) {
    throw new TypeError("serveAdmin needs a rule for who may call it: pass token or authorize");
  }
  // Digests are compared, so that the time taken reveals nothing about the token.
  const digest = token === undefined ? undefined : sha256Hex(`Bearer ${token}`);
  return async (context) => {
    const hasToken = digest === undefined || sha256Hex(context.metadata.text("authorization") ?? "") === digest;
    const allowed: unknown = hasToken && (authorize === undefined || (await authorize(context)));
    if (allowed === true) return;
    throw new RpcError("permission_denied", `Only operators may call ${methodPath(context.method)}`);
  };
}
