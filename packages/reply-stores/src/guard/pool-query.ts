// Tested in transaction-guard.test.ts.
import type { Pool } from "./connection.ts";
import { interceptMethod } from "./intercept-method.ts";

interface Queryable {
  query(...args: unknown[]): unknown;
}

/** Stops at a comment that contains another one. */
const leadingComments = /^(?:\s+|--[^\n\r]*|\/\*(?:(?!\/\*).)*?\*\/)*/s;

const begins = /^(?:begin|start\s+transaction)\b/i;

/** Matches anywhere, even in a literal, so that no text that does end its transaction is refused. */
const mayEnd = /\b(?:commit|end|rollback|abort|prepare)\b/i;

function leavesTransactionOpen(text: string): boolean {
  const statements = text.replace(leadingComments, "");
  return begins.test(statements) && !mayEnd.test(statements);
}

/**
 * Makes `pool.query` fail, before it sends anything, for a text that begins a transaction and does not end it. The pool
 * would run the next query on another connection, where it commits by itself.
 */
export function refuseBeginThroughPool(pool: Pool): void {
  if (!("query" in pool)) return;
  const inherited = Object.hasOwn(pool, "query") ? undefined : (Object.getPrototypeOf(pool) as Queryable);
  interceptMethod(pool, "query", (args, original) => {
    // Instrumentation and spies may replace the class's method later.
    const proceed = inherited === undefined ? original : () => inherited.query.apply(pool, [...args]);
    const [query] = args;
    const text = typeof query === "string" ? query : (query as { readonly text?: unknown } | undefined)?.text;
    if (typeof text !== "string" || !leavesTransactionOpen(text)) return proceed();
    const error = new TypeError(
      "Cannot begin a transaction through pool.query(), because the following queries would each commit. " +
        "Take a connection with pool.connect(), and send all of them through it",
    );
    const refusal = Promise.reject(error);
    const callback = args.at(-1);
    if (typeof callback !== "function") return refusal;
    // oxlint-disable-next-line promise/no-callback-in-promise -- the callback form of `pg`
    refusal.catch(callback as (error: unknown) => void);
    return undefined;
  });
}
