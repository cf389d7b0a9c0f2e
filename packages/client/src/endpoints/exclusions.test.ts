import assert from "node:assert/strict";
import { test } from "node:test";
import { service, systemClock, unary } from "@pipit/core";
import type { EndpointChannel } from "./endpoint-channel.ts";
import { Exclusions } from "./exclusions.ts";

test("each method keeps its function until an endpoint recovers, or a missing method may have expired", () => {
  const { buy, rent } = service("Shop", { buy: unary<string, string>(), rent: unary<string, string>() }).methods;
  const old = { channel: { failing: false, isLacking: true, lacks: (method) => method === rent } as EndpointChannel };
  let nowMs = 0;
  const exclusions = new Exclusions({ ...systemClock, now: () => nowMs });
  exclusions.hasMissingMethods = true;
  const first = exclusions.unusable(rent, [old]);
  assert.deepEqual([first(old), exclusions.unusable(buy, [old])(old)], [true, false]);
  assert.equal(exclusions.unusable(rent, [old]), first);
  nowMs += 999;
  assert.equal(exclusions.unusable(rent, [old]), first);
  nowMs += 1;
  const second = exclusions.unusable(rent, [old]);
  assert.notEqual(second, first);
  const { unreachable } = exclusions;
  exclusions.renew();
  assert.notEqual(exclusions.unreachable, unreachable);
  assert.notEqual(exclusions.unusable(rent, [old]), second);
});
