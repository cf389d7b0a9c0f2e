// Events that arrive together, as they do once a client falls behind a deployment.
import assert from "node:assert/strict";
import { describe, type TestContext, test } from "node:test";
import type { InstanceView } from "@pipit/core";
import { remoteRegistry } from "../src/remote/remote-registry.ts";
import { fakeClock, settled } from "../../registry/test/fake-clock.ts";
import { type PodEvent, podNames, scriptedDrivers } from "./remote/scripted-drivers.ts";

const start = (pod: string): PodEvent => ({ pods: [pod], state: "up" });
const crash = (pod: string): PodEvent => ({ pods: [pod], state: "gone" });
const shutDown = (pod: string): PodEvent[] => [{ pods: [pod], state: "draining" }, crash(pod)];
const idsUp = (list: readonly InstanceView[] = []): string[] =>
  list.filter(({ state }) => state === "up").map(({ id }) => id);

for (const [name, driverOf] of Object.entries(scriptedDrivers)) {
  /** Plays the events within one turn. Returns the lists that a watcher gets after the first, and the registry's events. */
  async function play(t: TestContext, pods: string[], events: PodEvent[], ending?: Error, maxInstances?: number) {
    const reported: string[] = [];
    const registry = remoteRegistry(driverOf({ pods, events, ending }), {
      clock: fakeClock(),
      emptyProtection: { share: 0.5 },
      maxInstances,
      onEvent: ({ type }) => reported.push(type),
    });
    t.after(() => registry.close());
    const lists: (readonly InstanceView[])[] = [];
    void (async () => {
      for await (const { instances } of registry.watch("quotes")) lists.push(instances);
    })();
    await settled();
    await settled();
    return { lists: lists.slice(1), reported };
  }

  describe(`in a burst from ${name}`, () => {
    const pods = podNames("old", 400);

    test("a service of 200 instances shows every state", async (t) => {
      const { lists } = await play(t, pods.slice(0, 200), shutDown("old-000"));
      const states = lists.map((list) => list.find(({ id }) => id === "old-000")?.state);
      assert.deepEqual(states, ["draining", undefined]);
    });

    test("a larger service gets one list", async (t) => {
      const added = podNames("new", 30);
      const { lists } = await play(t, pods, [...added.map(start), ...pods.slice(0, 30).map(crash)]);
      assert.deepEqual(lists.map(idsUp), [[...added, ...pods.slice(30)]]);
    });

    test("separate crashes are no mass removal", async (t) => {
      const { lists } = await play(t, pods, pods.slice(0, 201).map(crash));
      assert.deepEqual(idsUp(lists.at(-1)), pods.slice(201));
    });

    test("separate crashes are no mass removal among the first maxInstances either", async (t) => {
      const { lists } = await play(t, pods, pods.slice(0, 12).map(crash), undefined, 20);
      assert.deepEqual(idsUp(lists.at(-1)), pods.slice(12, 32));
    });

    test("earlier crashes do not make the loss of a zone a mass removal", async (t) => {
      const zone: PodEvent = { pods: pods.slice(220), state: "gone" };
      const { lists } = await play(t, pods, [...pods.slice(0, 30).map(crash), zone]);
      assert.deepEqual(idsUp(lists.at(-1)), pods.slice(30, 220));
    });

    test("a mass removal keeps its own instances, and no earlier crash", async (t) => {
      const { lists } = await play(t, pods, [crash("old-000"), { pods: pods.slice(100), state: "gone" }]);
      assert.deepEqual(idsUp(lists.at(-1)), pods.slice(1));
    });

    test("an instance that announced its shutdown is not kept, even after a mass removal", async (t) => {
      const added = podNames("new", 250);
      const events: PodEvent[] = [{ pods, state: "gone" }, ...shutDown("new-000")];
      const { lists } = await play(t, [...added, ...pods], events);
      assert.deepEqual(idsUp(lists.at(-1)), [...added.slice(1), ...pods]);
    });

    test("an instance that has restarted is protected like any other", async (t) => {
      const { lists } = await play(t, pods, [
        ...shutDown("old-000"),
        start("old-000"),
        start("z"),
        { pods, state: "gone" },
      ]);
      assert.deepEqual(idsUp(lists.at(-1)), [...pods, "z"]);
    });

    test("the last events of a broken watch apply, and are no recovery", async (t) => {
      const { lists, reported } = await play(t, pods, [crash("old-000")], new Error("Connection reset"));
      assert.deepEqual(lists.map(idsUp), [pods.slice(1)]);
      assert.deepEqual(reported, ["failed"]);
    });
  });
}
