import assert from "node:assert/strict";
import { test } from "node:test";
import { RpcError } from "@pipit/core";
import type { EndpointChannel } from "./endpoint-channel.ts";
import { SharedChannels } from "./shared-channels.ts";

test("a channel closes when its last route has left, and is destroyed with the client while it drains", () => {
  const events: string[] = [];
  const endpoint = { id: "a", address: "a:1", state: "up" } as const;
  const channel = {
    ...endpoint,
    lingers: true,
    close: () => events.push("close"),
    destroy: () => events.push("destroy"),
  };
  const channels = new SharedChannels(() => channel as unknown as EndpointChannel);
  const [first, second] = [channels.take(endpoint), channels.take(endpoint)];
  channels.giveBack(first);
  assert.equal(events.length, 0);
  channels.giveBack(second);
  channels.destroy(new RpcError("cancelled", "The client was closed"));
  assert.deepEqual(events, ["close", "destroy"]);
});

test("endpoints share a channel only with the same address, server name and URL, until it is closed", () => {
  const destroyed: unknown[] = [];
  const channels = new SharedChannels((endpoint) => {
    const channel = { ...endpoint, lingers: endpoint.url === undefined, close() {} };
    return { ...channel, destroy: () => destroyed.push(endpoint.id) } as unknown as EndpointChannel;
  });
  const endpoints = [{}, { serverName: "n" }, { url: "u" }].map((rest, id) => ({
    id: `${id}`,
    address: "a:1",
    ...rest,
  }));
  const taken = endpoints.map((endpoint) => channels.take(endpoint));
  assert.equal(new Set(taken).size, 3);
  for (const channel of taken) channels.giveBack(channel);
  const [gone] = taken as [EndpointChannel];
  channels.onGone(gone);
  channels.take({ id: "successor", address: "a:1" });
  channels.giveBack(gone);
  channels.destroy(new RpcError("cancelled", "The client was closed"));
  assert.deepEqual(destroyed, ["successor", "1"]);
});
