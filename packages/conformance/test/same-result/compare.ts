import { inspect } from "node:util";
import type { Outcome, Result } from "./play.ts";
import { isThirdParty, type Route } from "./routes.ts";
import { asPlainJson } from "./third-party-clients.ts";

/** How an outcome differs from that of the native protocol. */
export type Effect =
  /** The message arrives only over this route. */
  | "accepted"
  /** The message arrives only over the native protocol. */
  | "rejected"
  /** The message arrives with another value. */
  | "changed"
  /** The call fails with another code. */
  | "code"
  /** The error has another `handled`. */
  | "handled"
  /** The handler runs more often. */
  | "retried"
  /** Only this route sends the undeclared field of a request. */
  | "secret in request"
  /** A duplicate of a `once` call gets another result than the first call, over the same route. */
  | "duplicate"
  /** The same, for a duplicate over the native protocol. */
  | "native duplicate";

/** Lists the ways in which a route's outcome differs from `expected`, that of the native protocol. */
export function effectsOf(route: Route, expected: Outcome, actual: Outcome): Effect[] {
  const effects: Effect[] = [];
  const first = differenceOf(route, expected, actual);
  if (first !== undefined) effects.push(first);
  if (actual.runs > Math.max(1, expected.runs)) effects.push("retried");
  if (actual.secretInRequest && !expected.secretInRequest && !isThirdParty(route)) effects.push("secret in request");
  const [duplicate, nativeDuplicate] = actual.duplicates ?? [];
  if (duplicate !== undefined && !isSameReply(route, actual, duplicate)) effects.push("duplicate");
  if (nativeDuplicate !== undefined && !isSameReply(route, actual, nativeDuplicate)) effects.push("native duplicate");
  return effects;
}

function differenceOf(route: Route, expected: Result, actual: Result): Effect | undefined {
  // A third-party client shows no error data, so an error's code must do.
  if (isThirdParty(route) && expected.code !== undefined && actual.code !== undefined) {
    if (expected.code === actual.code) return undefined;
    if (actual.code === "failed_precondition") return "accepted";
    return expected.arrived ? "rejected" : "code";
  }
  if (expected.arrived !== actual.arrived) return actual.arrived ? "accepted" : "rejected";
  if (textOf(route, expected) !== textOf(route, actual)) return "changed";
  if (expected.code !== actual.code) return "code";
  return expected.handled === actual.handled ? undefined : "handled";
}

function isSameReply(route: Route, first: Result, duplicate: Result): boolean {
  return first.code === duplicate.code && textOf(route, first) === textOf(route, duplicate);
}

function textOf(route: Route, { value }: Result): string {
  return show(route.client === "plain JSON" ? asPlainJson(value) : value);
}

/** Prints a value for comparison: with its types, with sorted keys, and with only the start and length of long text. */
export function show(value: unknown): string {
  return inspect(value, { depth: null, sorted: true, breakLength: Infinity, compact: true, maxStringLength: 100 });
}
