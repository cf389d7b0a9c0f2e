import assert from "node:assert/strict";
import { test } from "node:test";
import { roundRobin } from "@pipit/balancer";
import { service, systemClock, unary } from "@pipit/core";
import type { EndpointChannel } from "./endpoint-channel.ts";
import { Route, type RouteEndpoint } from "./route.ts";
import { TotalOutage } from "./total-outage.ts";
import type { WaitLimit } from "./wait-limit.ts";

/** The ejected endpoints, if `b` is ejected for hanging just before `c` returns, `delayMs` after a total outage. */
function ejectedAfterReturn(delayMs: number): string[] {
  let nowMs = 0;
  const balancer = roundRobin<RouteEndpoint>({ now: () => nowMs });
  const route = new Route({
    text: "",
    policy: "",
    balancer,
    hasTrials: true,
    clock: { ...systemClock, now: () => nowMs },
    waiting: {} as WaitLimit,
    openChannel: () => ({ failing: false, failOver() {}, resetBackoff() {} }) as EndpointChannel,
    closeChannel: () => undefined,
  });
  const setFailing = (...ids: string[]): void => {
    for (const { id, channel } of route.endpoints) {
      channel.failing = ids.includes(id);
      route.onChange(channel);
    }
  };
  route.update(["a", "b", "c"].map((id) => ({ id, address: id })));
  setFailing("a", "b", "c");
  setFailing("c");
  route.record({ id: "a", result: "ok", isFault: false, sentAtMs: 0, nowMs, deadlineMs: 1000 });
  nowMs += delayMs;
  assert.ok(balancer.pool.eject("b", undefined, "consecutive_failures"));
  setFailing();
  route.record({ id: "b", result: "failed", isFault: true, sentAtMs: nowMs - 1000, nowMs, deadlineMs: nowMs });
  return [...route.ejections.keys()];
}

test("a total outage excuses timeouts while its servers return", () => {
  assert.deepEqual(ejectedAfterReturn(5000), []);
});

test("a server that returns long after a total outage ends no ejection of another server", () => {
  assert.deepEqual(ejectedAfterReturn(60_000), ["b"]);
});

test("a total outage excuses only slow attempts that were sent before a server returned", () => {
  const outage = new TotalOutage();
  const channel = {} as EndpointChannel;
  outage.begin(new Set([channel]));
  assert.ok(outage.noteReachable(channel, 5000));
  const excuses = (sentAtMs: number, durationMs: number): boolean => {
    const times = { sentAtMs, nowMs: sentAtMs + durationMs, deadlineMs: sentAtMs + 1000 };
    return outage.excuses({ id: "a", result: "failed", isFault: true, ...times });
  };
  assert.equal(excuses(5000, 900), true);
  assert.equal(excuses(5000, 501), true);
  assert.equal(excuses(5000, 500), false, "a prompt failure is the server's own");
  assert.equal(excuses(5001, 900), false, "a later attempt did not wait for the outage to end");
});

test("a key whose only shard is down is no total outage, so dead shards keep their backoff", () => {
  let resets = 0;
  const route = new Route({
    text: "",
    policy: "",
    balancer: {
      update() {},
      pick(request) {
        const endpoint = route.endpoints.find(({ id }) => id === request?.hashKey);
        return endpoint === undefined || request?.exclude?.(endpoint) ? undefined : { endpoint, tier: "up", done() {} };
      },
    },
    clock: systemClock,
    waiting: {} as WaitLimit,
    openChannel: () => ({ failing: false, failOver() {}, resetBackoff: () => void resets++ }) as EndpointChannel,
    closeChannel: () => undefined,
  });
  route.update(["a", "b"].map((id) => ({ id, address: id })));
  const { channel } = route.endpoints[0] as RouteEndpoint;
  channel.failing = true;
  route.onChange(channel);
  assert.equal(route.pickFirst("a", service("test.Shards", { get: unary() }).methods.get)?.endpoint.id, "a");
  route.record({ id: "b", result: "ok", isFault: false, sentAtMs: 0, nowMs: 0, deadlineMs: 1000 });
  assert.equal(resets, 0);
});

test("a server returns from an outage once, within 20 s of the first answer, and only if it has stayed listed", () => {
  const [early, late, removed] = [{}, {}, {}] as [EndpointChannel, EndpointChannel, EndpointChannel];
  const outage = new TotalOutage();
  outage.begin(new Set([early, late, removed]));
  outage.retain(new Set([early, late]));
  for (const nowMs of [1000, 5000]) outage.noteAnswer(new Set(), nowMs);
  const returns = [removed, early, early].map((channel) => outage.noteReachable(channel, 21_000));
  assert.deepEqual([...returns, outage.noteReachable(late, 21_001)], [false, true, false, false]);
});
