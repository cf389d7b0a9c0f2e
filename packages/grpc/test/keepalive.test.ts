import assert from "node:assert/strict";
import test from "node:test";
import { Reader } from "@pipit/codec";
import { resolveLimits, type SessionLimits } from "@pipit/core";
import { seededRandom } from "@pipit/simulation";
import { Http2ClientConnection } from "../src/http2/client-connection.ts";
import { ErrorCode } from "../src/http2/frames.ts";
import { defaultHttp2Limits } from "../src/http2/limits.ts";
import { ask, type Http2World, http2World } from "./support/http2-world.ts";

const ignore = (): void => undefined;

/** A third-party server that never responds, and sends no pings of its own. */
const quietServer = (): Promise<Http2World> => http2World({ serve: ignore, limits: { keepaliveMs: 1e9 } as never });

/** Opens a quiet stream on a new connection, and returns the number of pings that the server answers in 100 s. */
async function countPings({ clock, network, address }: Http2World, limits: SessionLimits): Promise<number> {
  let pongs = 0;
  const handler = { onReady: ignore, onLoad: ignore, onDraining: ignore, onClosed: ignore };
  const options = { clock, random: seededRandom(1), limits, connectTimeoutMs: 1000, handler };
  const http2 = { limits: defaultHttp2Limits, reader: new Reader() };
  const connection = new Http2ClientConnection(network.host("client"), address, options, http2);
  connection.onPong = () => void pongs++;
  ask(connection, Buffer.from("1"));
  await clock.advance(101_000);
  return pongs;
}

test("by default, a quiet stream to a third-party server stops pinging", async () => {
  assert.equal(await countPings(await quietServer(), resolveLimits("test", { maxStreams: 10 })), 1);
});

test("a quiet stream obeys an explicit keepaliveMs, also the default value", async () => {
  assert.equal(await countPings(await quietServer(), resolveLimits("test", { keepaliveMs: 10_000 })), 10);
});

test("too_many_pings doubles keepaliveMs for the new connections of that client only", async () => {
  const world = await quietServer();
  const limits = resolveLimits("test", { keepaliveMs: 5_000 });
  for (const expected of [20, 10, 5]) {
    assert.equal(await countPings(world, limits), expected);
    world.connections.at(-1)?.session.sender.writeGoAway(1, ErrorCode.enhanceYourCalm, "too_many_pings");
    await world.clock.advance(10);
  }
  assert.equal(await countPings(world, resolveLimits("test", { keepaliveMs: 5_000 })), 20);
});
