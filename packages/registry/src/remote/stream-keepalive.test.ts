// packages/registry/peers/servers/etcd-frozen-member.extended.test.ts freezes a member of a real cluster.
import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { type TestContext, test } from "node:test";
import { fakeClock, settled } from "../../test/fake-clock.ts";
import { listenOnLoopback } from "../../test/remote/loopback-server.ts";
import { HttpClient } from "./http-client.ts";

/** Opens a stream. The test plays its server, and gets each line and the final error as an event. */
async function openStream(t: TestContext) {
  const server = createServer();
  const loopback = await listenOnLoopback(server);
  const clock = fakeClock();
  const client = new HttpClient({ endpoints: [new URL(`http://127.0.0.1:${loopback.port}`)], tls: undefined, clock });
  t.after(() => {
    client.close();
    loopback[Symbol.dispose]();
  });
  const events = new EventEmitter();
  const ping = { message: "ping", isAnswer: (line: string) => line === "pong" };
  const read = async (): Promise<void> => {
    const lines = client.lines({ method: "POST", path: "/", body: "watch", ping }, new AbortController().signal);
    for await (const line of lines) events.emit("line", line);
  };
  const ended = read().then(() => "ended", String);
  const nextRequest = async () => {
    const [request, response] = (await once(server, "request")) as [IncomingMessage, ServerResponse];
    request.setEncoding("utf8").on("error", () => {});
    const reply = async (line: string): Promise<void> => {
      response.write(`${line}\n`);
      assert.deepEqual(await Promise.race([once(events, "line"), ended]), [line]);
    };
    return { request, response, reply };
  };
  return { clock, ended, nextRequest, ...(await nextRequest()) };
}

test("a stream fails 25 s after its last line, once it has answered a ping", async (t) => {
  const { clock, request, reply, ended } = await openStream(t);
  assert.deepEqual([await once(request, "data"), request.headers.connection], [["watch"], "close"]);
  await reply("created");
  const pinged = once(request, "data");
  await clock.advance(1_000);
  assert.deepEqual(await pinged, ["ping"]);
  for (const line of ["pong", "pong", "event", "pong"]) {
    await reply(line);
    await clock.advance(24_000);
  }
  await clock.advance(2_000);
  assert.match(await ended, /Keepalive timeout/);
  if (!request.socket.destroyed) await once(request.socket, "close").catch(() => {});
  await clock.advance(10_000);
  assert.deepEqual(clock.due(), []);
});

test("a stream whose pings get lost in a proxy may stay silent", async (t) => {
  const { clock, reply } = await openStream(t);
  for (const line of ["created", "event", "event"]) {
    await reply(line);
    await clock.advance(60_000);
  }
});

test("a proxy that waits for the whole request gets it, without pings", async (t) => {
  const { clock, request, reply } = await openStream(t);
  const body = request.toArray();
  await settled();
  await clock.advance(600);
  assert.deepEqual(await body, ["watch"]);
  await reply("created");
  await clock.advance(60_000);
  await reply("event");
});

test("a proxy that requires a length gets the request again, with one", async (t) => {
  const { response, nextRequest } = await openStream(t);
  response.writeHead(411).end();
  const { request, reply } = await nextRequest();
  assert.equal(request.headers["content-length"], "5");
  await reply("created");
});
