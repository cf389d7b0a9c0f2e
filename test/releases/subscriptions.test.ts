import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import type { Addresses, Subscribe } from "./programs/expiring.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairs, peer, type Release } from "./sources.ts";

/* Clients of the peer release and of today recognize the expiry of the other's subscriptions, and renew them on the same server. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());

describe("a subscription with a hash key that expires twice", () => {
  const programs = new Map<Release, { readonly program: RunningProgram; readonly addresses: Addresses }>();
  before(async () => {
    for (const release of [peer, "today"] as const) {
      const program = await releases.start(release, "expiring");
      programs.set(release, { program, addresses: program.last as Addresses });
    }
  });

  for (const [client, server] of pairs) {
    for (const protocol of ["native", "grpc", "http"] as const) {
      test(`${protocol}: a client of ${client} visits one of three servers of ${server}`, async () => {
        const target = programs.get(server)?.addresses[protocol] ?? [];
        const visits = (await programs
          .get(client)
          ?.program.request({ protocol, target } satisfies Subscribe)) as number[];
        assert.deepEqual({ calls: visits.length, servers: new Set(visits).size }, { calls: 3, servers: 1 });
      });
    }
  }
});
