import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { RetryAfterError } from "../remote/backoff.ts";
import { type KubernetesDriverOptions, kubernetesDriver } from "./driver.ts";

const gone = { type: "ERROR", object: { kind: "Status", code: 410, message: "too old resource version" } };
const bookmark = { type: "BOOKMARK", object: { metadata: { name: "", resourceVersion: "8" } } };

test("a version that became too old leads to a new list, but not again and again", async () => {
  assert.deepEqual(
    await follow([
      [300_000, bookmark],
      [0, gone],
      [0, gone],
    ]),
    [
      "list",
      "watch from 7",
      "watch from 8",
      "list",
      "watch from 7",
      "The Kubernetes API server closed the watch immediately",
    ],
  );
});

test("a watch has an end, since a connection can be lost without a word", async () => {
  const limits: unknown[] = [];
  await follow([[0, bookmark]], limits);
  assert.deepEqual(limits, [310_000]);
});

test("an error within a watch may ask for a delay", async () => {
  const busy = { type: "ERROR", object: { kind: "Status", code: 429, details: { retryAfterSeconds: 7 } } };
  assert.deepEqual(await follow([[0, busy]]), ["list", "watch from 7", "wait 7000 ms"]);
});

/** Follows a service at a server whose watches last this long, in milliseconds, and send one event. Returns what happened. */
async function follow(watches: readonly (readonly [number, object])[], limits: unknown[] = []): Promise<string[]> {
  const clock = fakeClock();
  const events: string[] = [];
  const left = [...watches];
  const http: KubernetesDriverOptions["http"] = {
    async request() {
      events.push("list");
      const list = { kind: "EndpointSliceList", metadata: { resourceVersion: "7" }, items: [] };
      return { status: 200, headers: {}, text: JSON.stringify(list) };
    },
    async *lines({ path }, _signal, limitMs) {
      events.push(`watch from ${new URL(path, "http://h").searchParams.get("resourceVersion")}`);
      limits.push(limitMs);
      const [ms, event] = left.shift() ?? assert.fail("one watch too many");
      await clock.advance(ms);
      yield JSON.stringify(event);
    },
    close() {},
  };
  const driver = kubernetesDriver({
    http,
    server: "Kubernetes",
    resolve: (name) => ({ name, namespace: undefined, port: undefined }),
    namespace: async () => "default",
    token: undefined,
    ipFamily: "IPv4",
    clock,
  });
  const listener = { onEntries: () => {}, onIgnored: () => {} };
  await driver.watch("quotes", listener, new AbortController().signal).catch((error: Error) => {
    events.push(error instanceof RetryAfterError ? `wait ${error.retryAfterMs} ms` : error.message);
  });
  return events;
}
