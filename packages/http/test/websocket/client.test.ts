import assert from "node:assert/strict";
import { test } from "node:test";
import { type ClientOptions, createClient } from "@pipit/client";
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

/** Clients whose WebSockets have no server. The test emits their events. */
function scriptedClients() {
  const { ping } = service("test.Ping", { ping: unary() }).methods;
  const clock = virtualClock();
  const sockets: ScriptedSocket[] = [];
  const script = { onCreated(_socket: ScriptedSocket): void {} };
  class ScriptedSocket extends EventTarget {
    binaryType = "";
    bufferedAmount = 0;
    isClosed = false;
    constructor() {
      super();
      sockets.push(this);
      script.onCreated(this);
    }
    send(): void {}
    close(): void {
      this.isClosed = true;
    }
    emitAfter(ms: number, type: string): void {
      clock.after(ms, () => this.dispatchEvent(new Event(type)));
    }
  }
  const transport = webSocket({ WebSocket: ScriptedSocket });
  /** Makes one call with a new client, and resolves with the message of its error. */
  const call = (options: Partial<ClientOptions> = {}): Promise<string> =>
    createClient({ target: "wss://app.example/rpc", transport, clock, ...options })
      .call(ping, null)
      .then(String, (error: Error) => error.message);
  return { clock, sockets, script, call };
}

test("the only server's WebSocket may open after the connect timeout, as Chromium's does after failures", async () => {
  const { clock, sockets, script, call } = scriptedClients();
  script.onCreated = (socket) => socket.emitAfter(7500, "open");
  void call();
  await clock.advance(9000);
  assert.deepEqual(
    sockets.map(({ isClosed }) => isClosed),
    [false],
  );
});

test("a WebSocket that never opens fails after 8 s, and the error does not blame DNS", async () => {
  const { clock, call } = scriptedClients();
  const message = await clock.runUntil(call());
  assert.match(message, /within 8000 ms/);
  assert.doesNotMatch(message, /DNS/);
});

const twoServers = ["wss://a.example/rpc", "wss://b.example/rpc"];
for (const [name, options] of Object.entries<Partial<ClientOptions>>({
  "an explicit connectTimeoutMs": { connection: { connectTimeoutMs: 3000 } },
  "another server": { target: twoServers },
  "another server and eager connections": { target: twoServers, connection: { connect: "eager" } },
})) {
  test(`a WebSocket gets no extra time with ${name}`, async () => {
    const { clock, sockets, call } = scriptedClients();
    void call(options);
    await clock.advance(2900);
    assert.equal(sockets[0]?.isClosed, false);
    await clock.advance(600);
    assert.equal(sockets[0]?.isClosed, true);
  });
}

test("a failed handshake names the server's settings only if no WebSocket to that URL has opened", async () => {
  const { clock, script, call } = scriptedClients();
  const fail = (socket: { emitAfter(ms: number, type: string): void }): void => socket.emitAfter(10, "error");
  script.onCreated = fail;
  assert.match(await clock.runUntil(call()), /sets webSocket: true/);

  script.onCreated = (socket) => {
    socket.emitAfter(1, "open");
    fail(socket);
  };
  await clock.runUntil(call());

  script.onCreated = fail;
  assert.match(await clock.runUntil(call()), /could not reconnect; the server or the network may be down/);
  assert.match(await clock.runUntil(call({ target: "wss://other.example/rpc" })), /sets webSocket: true/);
});
