import { RpcError } from "pipit";
import type { Call, Failure } from "../history.ts";
import { type Event, families } from "../scenario.ts";
import { longPushbackMs } from "../system/backend.ts";
import type { Environment } from "../system/environment.ts";
import { failingVariant } from "../system/faults.ts";

/** Checks the call guarantees for every call of a finished run. */
export function checkCalls(environment: Environment): Failure[] {
  return environment.history.calls.flatMap((call) =>
    Array.from(brokenRules(call, environment), (rule) => ({ rule, call })),
  );
}

function* brokenRules(call: Call, { database, events, options }: Environment): Iterable<string> {
  const { method, attempts, result } = call;
  if (result === undefined) return yield "a call never settles";
  const { error, tookMs } = result;
  if (call.onEndCount !== 1) yield "onEnd is not called exactly once";

  // A shared store may run a handler again after it has rolled the first run back.
  const effectCount = method === "once" && database !== undefined ? call.commitCount : call.runs.length;
  if (effectCount > 1 && method !== "safe" && method !== "list")
    yield `a ${method === "once" ? "once" : "plain"} call runs twice`;
  if (effectCount > 0 && error?.handled === "no") yield 'a call has run despite handled: "no"';
  if (effectCount === 0 && error === undefined && method !== "tell") yield "a call succeeds without running";

  if (attempts.length > 20 + tookMs / 20) yield "a call spins";
  if (longPushbacksOf(call).length > 10 + tookMs / 1000) yield "a call ignores retryAfterMs";

  if (error === undefined) return;
  if (!(error instanceof RpcError) || error.code === "internal" || error.code === "unknown")
    yield "a call fails with an internal error";
  const isShort = method !== "follow" && call.handlerMs < 1000 && !call.isLayered;
  // A proxy or a gateway also accepts calls when no server is left, so its error alone shows no loss.
  const hasReachedServer = options.proxy || options.gateway ? call.runs.length > 0 : error.handled !== "no";
  const isLost = error.code === "unavailable" && hasReachedServer;
  if (isShort && isLost && events.every((event) => isGentle(event, options))) yield "a graceful shutdown loses a call";
}

/** The attempts that a server has rejected with its longest `retryAfterMs`. */
export function longPushbacksOf({ attempts }: Call): Call["attempts"] {
  return attempts.filter(({ message }) => message?.includes(`Retry after ${longPushbackMs} ms`));
}

/** Whether an event entitles no server to drop a short call. */
function isGentle({ kind, variant, forMs }: Event, { registry }: Environment["options"]): boolean {
  if (kind === "close" || kind === "restart") return variant === 0;
  if (kind === "outage") return registry !== "gossip";
  if (kind.startsWith("slow")) return forMs < 1000 && variant !== failingVariant;
  return ["notServing", "cancel", "crowd", ...families.registry].includes(kind);
}
