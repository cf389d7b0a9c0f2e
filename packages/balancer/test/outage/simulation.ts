// A program that uses a balancer as the README does, in simulated time, while some of its hosts are broken.
import type { BalancerOptions, Endpoint, Pick } from "@pipit/balancer";
import { seeded } from "../support/fixtures.ts";
import type { Policy } from "../support/policies.ts";

/** The time between two calls. Each host gets the 50 calls in 10 s that outlier detection needs by default. */
const gapMs = 30;
const responseMs = 2 * gapMs;
/** The README's timeout, rounded up to whole gaps. */
const timeoutMs = 334 * gapMs;

const minuteMs = 60_000;
const breaksAtMs = minuteMs / 2;
const recoversAtMs = breaksAtMs + 10 * minuteMs;
/** The longest ejection lasts five minutes. */
const endMs = recoversAtMs + 6 * minuteMs;
/** Calls have come back once the recovered hosts get this much of their earlier share. */
const returnedShare = 0.8;

const hosts: readonly Endpoint[] = ["a1", "a2", "b1", "b2"].map((id) => ({ id, address: id, zone: id[0] }));

export interface Scenario {
  /** The first host of the list, or its whole zone, which is the local one. */
  readonly broken: "host" | "zone";
  readonly failure: "error" | "timeout";
  readonly hasZone: boolean;
  readonly ejection: BalancerOptions["ejection"];
  /** Whether a failed call is tried once more, on another host. */
  readonly hasRetries: boolean;
}

export interface Report {
  /** The share of the first attempts that went to the hosts that break, before the outage. */
  readonly before: number;
  /** That share in the second half of the outage. */
  readonly during: number;
  readonly hasReturned: boolean;
  /** The calls that failed twice. */
  readonly failedRetries: number;
}

interface Attempt {
  readonly pick: Pick;
  readonly hashKey: string;
  readonly isRetry: boolean;
  readonly endsAtMs: number;
}

/** Makes calls before, during and after an outage of ten minutes. */
export function simulate(policy: Policy, scenario: Scenario, seed: number): Report {
  const { broken, failure, hasZone, ejection, hasRetries } = scenario;
  let nowMs = 0;
  const balancer = policy({
    now: () => nowMs,
    random: seeded(seed),
    ejection,
    zone: hasZone ? { local: "a" } : undefined,
  });
  balancer.update(hosts);
  const breaks = ({ id, zone }: Endpoint) => (broken === "host" ? id === "a1" : zone === "a");
  const succeeding: Attempt[] = [];
  const hanging: Attempt[] = [];
  let failedRetries = 0;

  const send = (hashKey: string, tried?: string): Endpoint => {
    const pick = balancer.pick({ hashKey, exclude: ({ id }) => id === tried });
    if (pick === undefined) throw new Error("No host is left");
    const fails = breaks(pick.endpoint) && nowMs >= breaksAtMs && nowMs < recoversAtMs;
    const attempt = { pick, hashKey, isRetry: tried !== undefined, endsAtMs: nowMs + (fails ? timeoutMs : responseMs) };
    if (!fails) succeeding.push(attempt);
    else if (failure === "timeout") hanging.push(attempt);
    else fail(attempt, 1);
    return pick.endpoint;
  };
  const fail = ({ pick, hashKey, isRetry }: Attempt, elapsedMs: number): void => {
    pick.done({ result: "failed", elapsedMs });
    if (isRetry) failedRetries += 1;
    else if (hasRetries) send(hashKey, pick.endpoint.id);
  };
  const shareUntil = (untilMs: number): number => {
    let [calls, hits] = [0, 0];
    for (; nowMs < untilMs; nowMs += gapMs, calls += 1) {
      while (succeeding[0]?.endsAtMs === nowMs) succeeding.shift()?.pick.done({ result: "ok", elapsedMs: responseMs });
      while (hanging[0]?.endsAtMs === nowMs) fail(hanging.shift() as Attempt, timeoutMs);
      if (breaks(send(String(calls)))) hits += 1;
    }
    return hits / calls;
  };

  const before = shareUntil(breaksAtMs);
  shareUntil((breaksAtMs + recoversAtMs) / 2);
  const during = shareUntil(recoversAtMs);
  let hasReturned = false;
  for (let atMs = recoversAtMs; !hasReturned && atMs < endMs; atMs += minuteMs / 2) {
    hasReturned = shareUntil(atMs + minuteMs / 2) >= returnedShare * before;
  }
  return { before, during, hasReturned, failedRetries };
}
