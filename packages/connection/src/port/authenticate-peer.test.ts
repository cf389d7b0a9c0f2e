import assert from "node:assert/strict";
import { test } from "node:test";
import { type ListenOptions, resolveLimits } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { authenticatePeer } from "./authenticate-peer.ts";

test("a rejection is reported once: to onConnectionRejected, or else under its earlier name", async () => {
  const reported: string[] = [];
  const earlier = { authenticate: () => assert.fail("Unknown peer"), onTurnedAway: () => reported.push("earlier") };
  for (const acceptor of [earlier, { ...earlier, onConnectionRejected: () => reported.push("current") }]) {
    const options = { acceptor, clock: virtualClock(), limits: resolveLimits("test", {}) } as unknown as ListenOptions;
    await assert.rejects(authenticatePeer({ address: "peer:1", secure: false, local: false }, options), /Unknown peer/);
  }
  assert.deepEqual(reported, ["earlier", "current"]);
});
