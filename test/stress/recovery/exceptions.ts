import { longPushbacksOf } from "./checks/calls.ts";
import type { Failure, History } from "./history.ts";
import { eventDefaults, type EventKind, families, type Scenario } from "./scenario.ts";

export interface Exception {
  readonly rule: string;
  /** When the rule is broken, and why that is accepted. */
  readonly reason: string;
  readonly admits: (failure: Failure, scenario: Scenario) => boolean;
  /** A scenario that needs the exception. */
  readonly example: Scenario;
}

/** The known cases in which a rule of the search is broken. */
export const exceptions: readonly Exception[] = [
  {
    rule: "a call ignores retryAfterMs",
    reason: "A call that waits for a server is sent again every 200 ms while servers reject it as unavailable.",
    admits: isWaitingForServer,
    example: {
      seed: 1,
      options: { waitForReady: true, method: "plain" },
      events: [{ kind: "pushback", variant: 2, callsAfter: 1 }],
    },
  },
  {
    rule: "the registry differs from a lease",
    reason: "If the registry refuses an update only after an outage, it also lacks the later updates of that outage.",
    admits: ({ hasRefusedMetadata }) => hasRefusedMetadata === true,
    example: {
      seed: 1,
      options: { registry: "remote" },
      events: [
        { kind: "lease", variant: 4 },
        { kind: "outage", gapMs: 100, forMs: 2000 },
        { kind: "lease", variant: 5, gapMs: 100 },
        { kind: "lease", variant: 4, gapMs: 100 },
      ],
    },
  },
  {
    rule: "a handler starts after close()",
    reason: "One-way calls that were in transit may start for 2 s after close(), or later if the process is frozen.",
    admits: isOneWayInTransit,
    example: { seed: 1, options: { method: "tell" }, events: [{ kind: "close", variant: 1, callsAfter: 1 }] },
  },
];

export function exceptionFor(failure: Failure, scenario: Scenario): Exception | undefined {
  return exceptions.find(({ rule, admits }) => rule === failure.rule && admits(failure, scenario));
}

/** The failures of a run that no exception admits. */
export function unexcused({ failures }: History, scenario: Scenario): Failure[] {
  return failures.filter((failure) => exceptionFor(failure, scenario) === undefined);
}

/** A call waits if it has `waitForReady`, or if its client has lost a server. */
function isWaitingForServer({ call }: Failure, { options, events }: Scenario): boolean {
  if (call?.result === undefined) return false;
  const losses: readonly EventKind[] = [...families.network, ...families.lifecycle];
  if (!options.waitForReady && !events.some(({ kind }) => losses.includes(kind))) return false;
  const pushbacks = longPushbacksOf(call);
  const isHedged = call.attempts.some(({ reason }) => reason === "hedge");
  const maxCount = (options.servers ?? 1) + Math.ceil(call.result.tookMs / 200) * (isHedged ? 2 : 1);
  return pushbacks.length <= maxCount && pushbacks.every(({ code }) => code === "unavailable");
}

function isOneWayInTransit({ call, lateMs }: Failure, { options: { protocol = "native" }, events }: Scenario): boolean {
  if (call?.method !== "tell" || lateMs === undefined) return false;
  const freezes = events.filter(({ kind }) => kind === "freeze");
  const frozenMs = freezes.reduce((sum, { forMs = eventDefaults.forMs }) => sum + forMs, 0);
  return (protocol === "native" || protocol === "websocket") && lateMs <= 2000 + frozenMs;
}
