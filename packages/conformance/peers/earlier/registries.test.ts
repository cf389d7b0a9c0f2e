import assert from "node:assert/strict";
import { after, test } from "node:test";
import { startEtcd } from "../../../registry/peers/servers/etcd-server.ts";
import { startZooKeeper } from "../../../registry/peers/servers/zookeeper-server.ts";
import { Releases } from "./releases.ts";
import { releasesSince } from "./sources.ts";

/* Processes of earlier releases and of today read each other's entries in etcd and ZooKeeper. */

const earlier = releasesSince("71e2556f");
const [releases, etcd, zookeeper] = await Promise.all([Releases.build(earlier), startEtcd(), startZooKeeper()]);
after(async () => {
  await releases[Symbol.asyncDispose]();
  await Promise.all([etcd.process.close(), zookeeper.process.close()]);
});

interface View {
  readonly names: readonly string[];
  readonly instances: readonly { readonly port: number; readonly weight: number; readonly tag?: string }[];
}

for (const release of earlier) {
  for (const [kind, { port }] of Object.entries({ etcd, zookeeper, dubbo: zookeeper })) {
    test(`${kind} registry: servers of ${release} and of today find each other, and notice who pauses or leaves`, async () => {
      const where = [kind, String(port), `${kind}-${release}`];
      const old = await releases.start(release, "registered", "old", ...where);
      const today = await releases.start("today", "registered", "today", ...where);
      const ports = [old.last, today.last].map(Number).sort((a, b) => a - b);

      const [oldView, todayView] = (await Promise.all([old.ask("2"), today.ask("2")])) as [View, View];
      assert.deepEqual(oldView.names, ["old", "today"]);
      assert.deepEqual(
        oldView.instances.map((instance) => instance.port),
        ports,
      );
      assert.deepEqual(todayView, oldView);

      assert.deepEqual(await old.ask("calls 2"), ["old", "today"]);
      await today.ask("false");
      assert.deepEqual(await old.ask("calls 1"), ["old"], "out of rotation");
      await today.ask("true");
      assert.deepEqual(await old.ask("calls 2"), ["old", "today"], "back in rotation");

      await old.stop();
      const { names, instances } = (await today.ask("1")) as View;
      assert.deepEqual([names, instances.length], [["today"], 1]);
    });
  }

  // A release without tags sees the weight 0.
  const oldView = release === "71e2556f" ? { tag: undefined, weight: 0 } : { tag: "canary", weight: 3 };
  for (const [kind, { port }] of Object.entries({ etcd, zookeeper })) {
    test(`${kind} registry: a client of ${release} sees a tagged server, and never calls it without the tag`, async () => {
      const where = [kind, String(port), `${kind}-${release}-tagged`];
      const old = await releases.start(release, "registered", "old", ...where);
      const canary = await releases.start("today", "registered", "canary", ...where);
      const canaryPort = canary.last;
      const seen = ((await Promise.all([old.ask("2"), canary.ask("2")])) as View[]).map(({ names, instances }) => {
        const { tag, weight } = instances.find((instance) => instance.port === canaryPort) ?? {};
        return { names, tag, weight };
      });
      assert.deepEqual(seen, [
        { names: ["old"], ...oldView },
        { names: ["old"], tag: "canary", weight: 3 },
      ]);
    });
  }
}
