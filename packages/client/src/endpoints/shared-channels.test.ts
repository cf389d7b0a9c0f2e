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
