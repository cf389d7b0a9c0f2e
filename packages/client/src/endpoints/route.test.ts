import assert from "node:assert/strict";
import { test } from "node:test";
import { peakEwma, type Pick } from "@pipit/balancer";
import { service, systemClock, unary } from "@pipit/core";
import { attempt } from "../../test/support/attempt.ts";
import { Breaker } from "./breaker.ts";
import type { EndpointChannel } from "./endpoint-channel.ts";
import { MissingMethods } from "./missing-methods.ts";
import { Route, type RouteEndpoint } from "./route.ts";
import type { WaitLimit } from "./wait-limit.ts";

test("picks exclude no endpoint any more when the memory of a missing method has expired", () => {
  let nowMs = 5;
  const { go } = service("route.Test", { go: unary<string, string>() }).methods;
  const clock = { ...systemClock, now: () => nowMs };
  const lacking = new MissingMethods(clock);
  const channel = {
    failing: false,
    get isLacking() {
      return lacking.any;
    },
  } as EndpointChannel;
  let excludes: boolean[] = [];
  const route = new Route({
    text: "",
    policy: "",
    balancer: {
      update: () => undefined,
      pick: (request) => (excludes.push(request?.exclude !== undefined), {} as Pick<RouteEndpoint>),
    },
    clock,
    waiting: {} as WaitLimit,
    openChannel: () => channel,
    closeChannel: () => undefined,
  });
  route.update([{ id: "a", address: "a" }]);
  lacking.add(go);
  route.onChange(channel);
  route.pickFirst(undefined, go);
  assert.deepEqual(excludes, [true]);
  nowMs += 10_000;
  excludes = [];
  for (let count = 0; count < 3; count++) route.pickFirst(undefined, go);
  // The first pick notices that it has expired.
  assert.deepEqual(excludes, [true, false, false]);
});

test("the work for endpoints that fail one after the other is proportional to their number", () => {
  const readsFor = (count: number): number => {
    let reads = 0;
    const state = { failing: false, isLacking: false, failOver: () => undefined };
    const counting: ProxyHandler<object> = { get: (target, key) => (reads++, Reflect.get(target, key) as unknown) };
    const route = new Route({
      text: "",
      policy: "",
      balancer: { update: () => undefined, pick: () => undefined },
      clock: systemClock,
      waiting: {} as WaitLimit,
      openChannel: () => new Proxy({ ...state }, counting) as EndpointChannel,
      closeChannel: () => undefined,
    });
    route.update(Array.from({ length: count }, (_, i) => ({ id: `i${i}`, address: `a${i}` })));
    for (const { id, channel } of route.endpoints) {
      channel.failing = true;
      route.onChange(channel);
      assert.deepEqual(route.idsOf(channel), [id]);
    }
    assert.equal(route.isAvailable(), false);
    return reads;
  };
  const [few, many] = [readsFor(20), readsFor(200)];
  assert.ok(many < 11 * few, `${few} reads for 20 endpoints, and ${many} for 200`);
});

/** A route with the default balancer, and the addresses of its open channels. */
function realRoute() {
  const open: string[] = [];
  const route = new Route({
    text: "orders",
    policy: "",
    balancer: peakEwma<RouteEndpoint>(),
    breaker: new Breaker({ failures: 3 }),
    clock: systemClock,
    waiting: {} as WaitLimit,
    openChannel: ({ address }) => (
      open.push(address), { address, failing: false, isLacking: false } as EndpointChannel
    ),
    closeChannel: ({ address }) => void open.splice(open.indexOf(address), 1),
  });
  return { route, open };
}

test("endpoints that the balancer refuses change nothing, leave no channel open, and errors of calls say why", () => {
  const { route, open } = realRoute();
  const twice = ["a:1", "a:2"].map((address) => ({ id: "a", address }));
  assert.throws(() => route.update(twice), RangeError);
  assert.deepEqual(open, []);
  assert.match(route.unavailableError().message, /id "a" appears twice/);
  route.update([{ id: "a", address: "a:0" }]);
  assert.throws(() => route.update(twice), RangeError);
  assert.deepEqual(open, ["a:0"]);
  assert.deepEqual(
    route.endpoints.map(({ address }) => address),
    ["a:0"],
  );
});

test("a restarted process does not pay for the failures of its last life", () => {
  const { route } = realRoute();
  const update = (generation: number): void => route.update([{ id: "a", address: "a:1", generation }]);
  update(1);
  for (let count = 0; count < 2; count++) assert.equal(route.record(attempt("a", "failed")), false);
  update(2);
  for (let count = 0; count < 2; count++) assert.equal(route.record(attempt("a", "failed")), false);
  update(2);
  assert.equal(route.record(attempt("a", "failed")), true);
});
