import assert from "node:assert/strict";
import { test } from "node:test";
import { type SimulatedLink, simulatedNetwork, virtualClock } from "@pipit/simulation";
import { channel, createClient, createServer, serverStream, service, string } from "pipit";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";

const Feed = service("test.Feed", { watch: serverStream(string, string, { subscription: true }) });

test("a subscriber's heartbeats keep its connection alive, and the server answers none", async () => {
  const clock = virtualClock();
  const links: SimulatedLink[] = [];
  const network = simulatedNetwork({ clock, latencyMs: 100, onLink: (link) => links.push(link) });
  const transportOf = (host: string) => protocols.native.transport(network.host(host));
  const events = channel<string>();
  const server = createServer({ clock }).handle(Feed, { watch: () => events });
  const { host, port } = await clock.runUntil(server.listen({ transport: transportOf("server") }));
  const client = createClient({ target: `${host}:${port}`, clock, transport: transportOf("client") });
  const outcome = collect(client.service(Feed).watch(""));
  await clock.advance(1000);
  const link = links[0] as SimulatedLink;

  const betweenEvents = { toServer: 0, toClient: 0 };
  for (let count = 0; count < 20; count++) {
    await events.send("a".repeat(1100));
    await clock.advance(10);
    const [toServer, toClient] = [link.sentBytes("toServer"), link.sentBytes("toClient")];
    await clock.advance(1000);
    // The first event is followed by a ping that measures the round trip.
    if (count < 2) continue;
    betweenEvents.toServer += link.sentBytes("toServer") - toServer;
    betweenEvents.toClient += link.sentBytes("toClient") - toClient;
  }
  // Every other event finds that the client has been silent, and causes a frame of 9 bytes.
  assert.deepEqual(betweenEvents, { toServer: 9 * 9, toClient: 0 });

  events.close();
  assert.ifError((await clock.runUntil(outcome)).error);
  await clock.runUntil(Promise.all([client.close(), server.close()]));
});
