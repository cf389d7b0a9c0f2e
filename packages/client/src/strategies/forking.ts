import type { CallOptions } from "@pipit/core";
import type { PipitClient } from "../create-client.ts";
import { isRepeatable } from "../policies/retry-policy.ts";
import { signals } from "../support/signal-hub.ts";
import type { ReplyOf, RequestOf } from "./broadcast.ts";
import { senderOf, type UnaryMethod } from "./send-to.ts";

/** Options of {@link forking}. */
export interface ForkingOptions extends CallOptions {
  /** How many endpoints are called at once. Default 2. */
  readonly forks?: number | undefined;
}

/**
 * Calls several endpoints at once and takes the first answer; the others are cancelled. This gives the lowest latency
 * for twice the load; hedging does nearly as well for a twentieth more load. Only for `safe` and `idempotent` methods.
 *
 * @throws TypeError for a method that must not be sent twice; the first error when no endpoint answers
 */
export async function forking<Q, S, E>(
  client: PipitClient,
  method: UnaryMethod<Q, S, E>,
  request: RequestOf<Q, S>,
  options: ForkingOptions = {},
): Promise<ReplyOf<Q, S>> {
  const { forks = 2, ...callOptions } = options;
  if (!isRepeatable(method.idempotency)) {
    throw new TypeError(`Cannot send ${method.service}/${method.name} in parallel: it is neither safe nor idempotent`);
  }
  const sender = senderOf(client, method, request, callOptions);
  const { signal } = sender;
  return sender.asOne(async (send) => {
    const endpoints = await sender.endpoints();
    const chosen = sample(endpoints, forks, () => sender.core.random.u32());
    if (chosen.length === 0) return (await send({ retries: false })) as ReplyOf<Q, S>;
    const losers = new AbortController();
    // Not `AbortSignal.any`: in Node 20, a long-lived signal leaks memory for each signal derived from it.
    const caller = { onSignal: (reason: unknown) => losers.abort(reason) };
    if (signal?.aborted === true) losers.abort(signal.reason);
    else if (signal !== undefined) signals.add(signal, caller);
    try {
      const calls = chosen.map(({ id }) => send({ only: id, retries: false, signal: losers.signal }));
      return (await Promise.any(calls)) as ReplyOf<Q, S>;
    } catch (error) {
      throw error instanceof AggregateError ? error.errors[0] : error;
    } finally {
      if (signal !== undefined) signals.remove(signal, caller);
      losers.abort();
    }
  });
}

/** Returns up to `count` items of `from`, chosen at random without replacement. */
function sample<T>(from: readonly T[], count: number, u32: () => number): T[] {
  const rest = [...from];
  const chosen: T[] = [];
  while (chosen.length < count && rest.length > 0) chosen.push(...rest.splice(u32() % rest.length, 1));
  return chosen;
}
