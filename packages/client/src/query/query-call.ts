// What the queries of unary methods and of streams share.
import type { CallOptions } from "@pipit/core";
import { plainOptions } from "@pipit/core/internal";
import { JoinedSignal } from "../support/joined-signal.ts";

/** The call options of a query. Metadata may select the reply, but is not part of the key. */
export type QueryCallOptions<Options> = Omit<Options, "metadata">;

/** Copies the call options of a query. @throws TypeError for `metadata`, since two tenants would share a cached reply */
export function queryCallOptions(options: CallOptions | undefined): CallOptions {
  const copy = plainOptions(options ?? {});
  if (copy.metadata === undefined) return copy;
  const remedy = "Send a token with the client's headers or credentials, and put a tenant in keyPrefix or the request";
  throw new TypeError(`A query takes no option metadata, because its key would omit it. ${remedy}`);
}

/** The signal for a query's call. It aborts with the query, and with the option `signal` or the client's default. */
export function callSignal(querySignal: AbortSignal, own: AbortSignal | undefined): JoinedSignal {
  const joined = new JoinedSignal();
  joined.follow(querySignal);
  if (own === undefined) joined.followDefaultsOf(joined.signal);
  else joined.follow(own);
  return joined;
}
