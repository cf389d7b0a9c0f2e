import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient } from "@pipit/client";
import { service, unary } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { WebSocketClientStream } from "../../src/websocket/client-stream.ts";
import { webSocket } from "../../src/websocket/web-socket.ts";
import { captureWarnings } from "../../../../tooling/warnings.ts";

/** An open stream over a scripted WebSocket. It records its events. */
async function openStream(url = "wss://app.example/rpc", onData = (): void => {}) {
  const clock = virtualClock();
  const listeners = new Map<string, (event: object) => void>();
  const events: string[] = [];
  const socket = {
    binaryType: "",
    bufferedAmount: 0,
    send: (data: Uint8Array) => void (socket.bufferedAmount += data.length),
    close: () => void events.push("socket close"),
    addEventListener: (type: string, listener: (event: object) => void) => void listeners.set(type, listener),
  };
  const emit = (type: string, event: object = {}): void => listeners.get(type)?.(event);
  const stream = new WebSocketClientStream(socket, url, clock);
  emit("open");
  await stream.opened;
  const start = (): Promise<void> => {
    stream.start({
      onData(chunk) {
        events.push(`data ${chunk.length}`);
        onData();
      },
      onDrain: () => void events.push("drain"),
      onEnd: () => void events.push("end"),
      onClose: (error) => void events.push(error?.message ?? "close"),
    });
    return clock.advance(1);
  };
  return { clock, socket, stream, events, emit, start };
}

test("events that precede start are delivered in order", async () => {
  const { emit, events, start } = await openStream();
  emit("message", { data: new ArrayBuffer(3) });
  emit("close", { code: 1000, reason: "" });
  await start();
  assert.deepEqual(events, ["data 3", "end", "close"]);
});

test("a full send buffer applies backpressure until it is empty", async () => {
  const { stream, socket, clock, events, start } = await openStream();
  await start();
  assert.deepEqual([stream.write(new Uint8Array(65_535)), stream.write(new Uint8Array(1))], [true, false]);
  await clock.advance(1000);
  assert.deepEqual(events, []);
  socket.bufferedAmount = 0;
  await clock.advance(1000);
  assert.deepEqual(events, ["drain"]);
});

for (const [type, event, cause] of [
  ["message", { data: "<html>" }, "expected binary messages, got text"],
  ["close", { code: 1006, reason: "" }, "the connection was lost"],
  ["close", { code: 1012, reason: "Restart" }, "close code 1012 Restart"],
] as const) {
  test(`a failure is reported once, with its cause: ${cause}`, async () => {
    const { emit, events, clock, start } = await openStream();
    await start();
    emit(type, event);
    emit("message", { data: new ArrayBuffer(1) });
    emit("close", { code: 1000, reason: "" });
    await clock.advance(1);
    assert.deepEqual(
      events.filter((name) => name !== "socket close"),
      [`WebSocket to wss://app.example/rpc failed: ${cause}`],
    );
  });
}

test("an exception in the protocol closes the connection, with a warning", async () => {
  const { emit, events, clock, start } = await openStream(undefined, () => assert.fail("a bug"));
  await start();
  await using warnings = await captureWarnings();
  emit("message", { data: new ArrayBuffer(1) });
  await clock.advance(1);
  assert.deepEqual(await warnings.messages(), ["a bug"]);
  assert.deepEqual(events, ["data 1", "socket close", "Unexpected error on the WebSocket to wss://app.example/rpc"]);
});

test("only wss is secure and only loopback is local, which decides whether credentials are sent", async () => {
  const urls = [
    "wss://app.example",
    "ws://localhost:1",
    "ws://[::1]",
    "ws://127.0.0.1.example",
    "ws://localhost.example",
  ];
  const peers = await Promise.all(urls.map(async (url) => (await openStream(url)).stream.peer));
  assert.deepEqual(
    peers.map(({ secure }) => secure),
    [true, false, false, false, false],
  );
  assert.deepEqual(
    peers.map(({ local }) => local),
    [false, true, true, false, false],
  );
});

test("a WebSocket class that throws, or the option proxy, fails the call with the cause", async () => {
  const { ping } = service("test.Ping", { ping: unary() }).methods;
  const WebSocket = function (url: string) {
    throw new Error(`Mixed content: ${url}`);
  } as never;
  for (const [proxy, message] of [
    [undefined, /Mixed content: wss:\/\/app.example\/rpc\/ /],
    [true, /does not support the option proxy/],
  ] as const) {
    const client = createClient({ target: "WSS://app.example/rpc/", transport: webSocket({ WebSocket }), proxy });
    await assert.rejects(client.call(ping, null), { code: "unavailable", handled: "no", message });
    await client.close();
  }
});
