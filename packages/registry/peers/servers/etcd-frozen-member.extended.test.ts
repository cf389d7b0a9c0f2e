import assert from "node:assert/strict";
import { connect, createServer } from "node:net";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Registry } from "@pipit/core";
import { etcdRegistry } from "../../src/etcd/index.ts";
import { listenOnLoopback } from "../../test/remote/loopback-server.ts";
import { type EtcdServer, startEtcd } from "./etcd-server.ts";

test("a watch leaves a frozen member behind a TCP load balancer, and stays on a quiet one", async (t) => {
  const leader = await startEtcd();
  t.after(() => leader.process.close());
  const members: EtcdServer[] = [];
  for (let i = 0; i < 2; i++) {
    const member = await insist(() => startEtcd(leader, { isLearner: false }));
    t.after(() => member.process.close());
    members.push(member);
  }
  const frozen = members[0] as EtcdServer;

  let backend = frozen;
  using balancer = await listenOnLoopback(
    createServer((near) => {
      const far = connect(backend.port, "127.0.0.1").on("error", () => near.destroy());
      near.on("close", () => far.destroy());
      near.pipe(far).pipe(near);
    }),
  );
  const open = (port: number, failures: unknown[] = []): Registry => {
    const registry = etcdRegistry({
      endpoints: [`http://127.0.0.1:${port}`],
      ttlMs: 300_000,
      onEvent: (event) => void (event.type === "failed" && failures.push(event.error)),
    });
    t.after(() => registry.close().catch(() => {}));
    return registry;
  };
  const failuresOfQuietWatch: unknown[] = [];
  const watchers = [open(balancer.port), open(leader.port, failuresOfQuietWatch)];
  // Nothing is written between the list and the freeze, since some versions ignore progress requests until then.
  for (const watcher of watchers) await insist(() => watcher.list("quotes"));
  const watches = watchers.map(async (watcher) => {
    for await (const { instances } of watcher.watch("quotes", { signal: AbortSignal.timeout(120_000) }))
      if (instances.length > 0) return "seen";
    return "silent";
  });
  await sleep(4_000);
  backend = leader;
  frozen.process.setPaused(true);

  await sleep(30_000);
  const writer = open(leader.port);
  await writer.register({ service: "quotes", id: "a", host: "127.0.0.1", port: 1 });
  assert.deepEqual(await Promise.all(watches), ["seen", "seen"]);
  assert.deepEqual(failuresOfQuietWatch, []);
  await writer.close();
});

/** Repeats a request, since etcd refuses changes of its members until the previous one has settled. */
async function insist<T>(request: () => Promise<T>): Promise<T> {
  for (let tries = 1; ; tries++) {
    try {
      return await request();
    } catch (error) {
      if (tries === 120) throw error;
      await sleep(500);
    }
  }
}
