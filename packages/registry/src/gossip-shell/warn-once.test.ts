import assert from "node:assert/strict";
import { test } from "node:test";
import type { GossipRegistryEvent } from "./gossip-options.ts";
import { warnOnce } from "./warn-once.ts";

test("of each fault of the set-up the first is told in words, and events of a healthy cluster are not", () => {
  const winner = { id: "a", address: "10.0.0.2:7946", generation: 1, incarnation: 0, state: "alive" } as const;
  const told: string[] = [];
  const listener = warnOnce((text) => told.push(text));
  const events: GossipRegistryEvent[] = [
    { type: "member", member: winner, was: undefined },
    { type: "notJoined", seeds: ["10.0.0.1:7946", "10.0.0.2:7946"] },
    { type: "seedFailed", seed: "quotes:7946", error: new Error("getaddrinfo ENOTFOUND quotes") },
    { type: "keyMismatch", from: "10.0.0.1:7946", keyId: 5 },
    { type: "keyMismatch", from: "10.0.0.1:7946", keyId: 5 },
    { type: "clusterMismatch", from: "10.0.0.1:7946" },
    { type: "conflict", winner },
    { type: "joined", via: "10.0.0.1:7946" },
  ];
  for (const event of events) listener(event);
  assert.deepEqual(told, [
    "Gossip: no member answers at 10.0.0.1:7946, 10.0.0.2:7946. This is expected for the first member of " +
      "a cluster; otherwise check the address, and that its port is open for UDP and TCP",
    "Gossip: cannot resolve seed quotes:7946: getaddrinfo ENOTFOUND quotes",
    "Gossip: 10.0.0.1:7946 and this process have different keys (option keys), and ignore each other",
    "Gossip: ignoring 10.0.0.1:7946, which has a different cluster name (option cluster)",
    'Gossip: member id "a" is also used by the process at 10.0.0.2:7946, so this process has left the cluster. ' +
      "Give each process a unique id and address, then restart this process",
  ]);
});

test("that nobody has answered is not told after what says why", () => {
  const told: string[] = [];
  const listener = warnOnce((text) => told.push(text));
  listener({ type: "clusterMismatch", from: "10.0.0.1:7946" });
  listener({ type: "notJoined", seeds: ["10.0.0.1:7946"] });
  assert.equal(told.length, 1);
});
