import assert from "node:assert/strict";
import { test } from "node:test";
import { systemClock } from "@pipit/registry/internal";
import { NacosClient, type NacosSession } from "./client.ts";
import { NacosNaming } from "./naming.ts";

/** The body of a push, or of the response to a subscription, that lists one instance. */
function listing(ip: string, lastRefTime: number): object {
  const hosts = [{ ip, port: 80, weight: 1, metadata: {}, healthy: true, enabled: true }];
  return { serviceInfo: { name: "orders", lastRefTime, hosts } };
}

/** Watches a service whose `push` arrives before the `response` to the subscription. Returns the reported addresses. */
async function watchWithEarlyPush(push: object, response: object): Promise<string[]> {
  const session: NacosSession = {
    ended: new Promise(() => {}),
    request: async <T>() => response as T,
    close() {},
  };
  const client = new NacosClient({ servers: [], tls: undefined, login: undefined, clock: systemClock });
  client.subscribe = async (subscription) => {
    const subscribed = subscription.set(session, true);
    await subscription.onPush({ type: "NotifySubscriberRequest", body: push }, session);
    await subscribed;
  };
  const naming = new NacosNaming(client, { namespace: "public", groupName: "DEFAULT_GROUP" });
  const reported: string[] = [];
  await naming.watch("orders", (all) => reported.push(...all.map(({ ip }) => ip)), new AbortController().signal);
  return reported;
}

test("a stale response to a subscription does not replace a newer push", async () => {
  const reported = await watchWithEarlyPush(listing("192.0.2.2", 2000), listing("192.0.2.1", 1000));
  assert.deepEqual(reported, ["192.0.2.2"]);
});

test("a response to a subscription replaces an older push", async () => {
  const reported = await watchWithEarlyPush(listing("192.0.2.1", 1000), listing("192.0.2.2", 2000));
  assert.deepEqual(reported, ["192.0.2.1", "192.0.2.2"]);
});
