// The order of an upgrade to `subscription: true`, as the changelog of 1.7.0 gives it, and expiries between releases.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { channel, createServer } from "pipit";
import { run } from "../../tooling/run.ts";
import type { Addresses, Subscribe } from "./programs/expiring.ts";
import { News } from "./programs/subscribed-api.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairsWithToday, peersSince, type Release } from "./sources.ts";

/** 1.6, the last release without the flag. */
const earlier = "1.6";
const peers = peersSince("1.7");
const releases = new Releases([earlier, ...peers]);
after(() => releases[Symbol.asyncDispose]());

const withFlag = { SUBSCRIPTION: "1" };
const runIn = (release: Release, args: readonly string[], env = {}) =>
  run("node", args, { cwd: releases.folder(release), env });

test("1.6 cannot load a contract with the flag, so it never serves one without the expiry", async () => {
  const { ok, output } = await runIn(earlier, ["subscribed-api.js"], withFlag);
  assert.equal(ok, false);
  assert.match(output, /TypeError: .* has no option "subscription"/u);
});

test("a client of 1.6 resumes a subscription that server.handle declares", { timeout: 120_000 }, async (t) => {
  const users = [{ id: "expired", expiresAtMs: Date.now() - 1000 }, { id: "renewed" }];
  const options = { methods: { watch: { subscription: true } } };
  let port = 0;
  let restarted: Promise<void> | undefined;
  async function start(): Promise<void> {
    const server = createServer({ identify: () => users.shift() });
    t.after(() => server.close({ graceMs: 0 }));
    server.handle(
      News,
      {
        async *watch(_, { user, signal }) {
          yield { text: user.id };
          restarted = server.close({ graceMs: 3_600_000 }).then(start);
          yield* channel<never>({ signal });
        },
      },
      options,
    );
    ({ port } = await server.listen({ port }));
  }
  await start();
  const client = await releases.start(earlier, "subscriber", `127.0.0.1:${port}`);
  await restarted;
  assert.deepEqual(client.last, { items: ["renewed"], code: "unauthenticated" });
});

test("the flag changes neither a snapshot nor a .proto file of 1.6", async () => {
  async function exported(release: Release, file: string, env = {}): Promise<string> {
    const { ok, output } = await runIn(release, [releases.command(release), "export", "subscribed-api.js", file], env);
    assert.ok(ok, output);
    return readFileSync(join(releases.folder(release), file), "utf8");
  }
  for (const file of ["news.json", "news.proto"]) {
    assert.equal(await exported("today", file, withFlag), await exported(earlier, file));
  }
});

describe("a subscription with a hash key that expires twice", () => {
  const programs = new Map<Release, { readonly program: RunningProgram; readonly addresses: Addresses }>();
  before(async () => {
    for (const release of [...peers, "today" as const]) {
      const program = await releases.start(release, "expiring");
      programs.set(release, { program, addresses: program.last as Addresses });
    }
  });

  for (const [client, server] of pairsWithToday(peers)) {
    // 1.7 neither marks an expiry nor recognizes one, so the subscription is renewed on another server.
    const servers = client === "1.7" || server === "1.7" ? 3 : 1;
    for (const protocol of ["native", "grpc", "http"] as const) {
      test(`${protocol}: a client of ${client} visits ${servers} of three servers of ${server}`, async () => {
        const target = programs.get(server)?.addresses[protocol] ?? [];
        const visits = (await programs
          .get(client)
          ?.program.request({ protocol, target } satisfies Subscribe)) as number[];
        assert.deepEqual({ calls: visits.length, servers: new Set(visits).size }, { calls: 3, servers });
      });
    }
  }
});
