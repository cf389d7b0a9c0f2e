import assert from "node:assert/strict";
import { EventEmitter, on } from "node:events";
import { type TestContext, test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { remoteRegistry } from "../remote/remote-registry.ts";
import { kubernetesDriver } from "./driver.ts";

test("a report of an unreachable pod replaces a silent watch", async (t) => {
  const { api, clock, report, pods, sendEvent } = await watchPod(t);
  api.pod = "new";
  report("old");
  await clock.advance(5_000);
  assert.ok((await pods()).includes("new"));
  api.pod = "newer";
  await sendEvent();
  assert.ok((await pods()).includes("newer"));
});

test("reports soon after a list cause no list, one watch in 5 s, and none after they end", async (t) => {
  const { api, clock, report } = await watchPod(t);
  for (let ms = 0; ms < 20_000; ms += 500) {
    report("old");
    await clock.advance(500);
  }
  await clock.advance(60_000);
  assert.deepEqual([api.lists, api.watches], [1, 1 + 4]);
});

test("endless reports cause one list in a minute", async (t) => {
  const { api, clock, report } = await watchPod(t);
  for (let ms = 0; ms < 150_000; ms += 500) {
    report("old");
    await clock.advance(500);
  }
  assert.equal(api.lists, 1 + 2);
});

test("a report keeps the watch if it delivers an event, or if the pod is unknown", async (t) => {
  const { api, clock, report, sendEvent } = await watchPod(t);
  report("old");
  await clock.advance(4_000);
  await sendEvent();
  report("unknown");
  await clock.advance(60_000);
  assert.equal(api.watches, 1);
});

/** Watches a Service with one pod, at an API server whose open watches are silent until `sendEvent` is called. */
async function watchPod(t: TestContext) {
  const clock = fakeClock();
  const api = { pod: "old", lists: 0, watches: 0 };
  const watches = new EventEmitter();
  const metadata = { name: "quotes-1", resourceVersion: "7" };
  const slice = (): object => ({
    metadata,
    ports: [{ port: 50051 }],
    endpoints: [{ addresses: ["127.0.0.1"], conditions: { ready: true }, targetRef: { name: api.pod } }],
  });
  const driver = kubernetesDriver({
    http: {
      async request() {
        api.lists++;
        const text = JSON.stringify({ kind: "EndpointSliceList", metadata, items: [slice()] });
        return { status: 200, headers: {}, text };
      },
      async *lines(_request, signal) {
        api.watches++;
        // A new watch begins with the changes since its resource version.
        if (api.pod !== "old") yield JSON.stringify({ type: "MODIFIED", object: slice() });
        try {
          for await (const [event] of on(watches, "event", { signal })) yield JSON.stringify(event);
        } catch (error) {
          if (!signal.aborted) throw error;
        }
      },
      close() {},
    },
    server: "Kubernetes",
    resolve: (name) => ({ name, namespace: undefined, port: undefined }),
    namespace: async () => "default",
    token: undefined,
    ipFamily: "IPv4",
    clock,
  });
  const events: unknown[] = [];
  const registry = remoteRegistry(driver, { clock, onEvent: (event) => events.push(event) });
  t.after(async () => {
    await registry.close();
    assert.deepEqual(events, []);
    assert.equal(watches.listenerCount("event"), 0);
  });
  await registry.watch("quotes")[Symbol.asyncIterator]().next();
  await clock.advance(0);
  return {
    api,
    clock,
    report: (id: string) => registry.report?.(id, "refused"),
    pods: async () => (await registry.list("quotes")).instances.flatMap(({ id, state }) => (state === "up" ? id : [])),
    sendEvent(): Promise<void> {
      watches.emit("event", { type: "MODIFIED", object: slice() });
      return clock.advance(0);
    },
  };
}
