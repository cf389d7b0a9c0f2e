import assert from "node:assert/strict";
import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { Duplex } from "node:stream";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect as connectTls, type TLSSocket } from "node:tls";
import { virtualClock } from "@pipit/simulation";
import { tcpStreams } from "@pipit/transport-tcp";
import { until } from "../../../../tooling/until.ts";
import { identity, patient, Station, trusting } from "../../test/fixtures.ts";
import type { TlsErrorEvent, TlsOptions } from "./tls-options.ts";
import { createAcceptor, tlsOf } from "./tls-setup.ts";

/** Sends a ClientHello, and waits for the answer. Returns a function that sends the rest of the handshake. */
async function beginHandshake(t: TestContext, port: number): Promise<() => void> {
  const socket = connect(port, "127.0.0.1").on("error", () => undefined);
  t.after(() => socket.destroy());
  const relay = new Duplex({ read() {}, write: (chunk: Buffer, _encoding, done) => void socket.write(chunk, done) });
  socket.once("data", () => socket.cork());
  socket.on("data", (chunk) => relay.push(chunk)).on("close", () => relay.push(null));
  connectTls({ socket: relay, host: "127.0.0.1", ...trusting }).on("error", () => undefined);
  await once(socket, "data");
  return () => socket.uncork();
}

test("a server that closes during two handshakes waits for the second, and no longer", async (t) => {
  // This clock never advances, so no timeout can end the wait.
  await using station = await Station.open(tcpStreams({ clock: virtualClock(), tls: identity("server") }));
  const { listener } = station;
  const finishFirst = await beginHandshake(t, listener.port);
  const finishSecond = await beginHandshake(t, listener.port);
  await listener.close();
  let isDrained = false;
  void listener.drainPending?.().then(() => (isDrained = true));

  finishFirst();
  await station.accepted();
  await nextTurn();
  assert.equal(isDrained, false, "The server stopped waiting after the first handshake");

  finishSecond();
  await station.accepted();
  await nextTurn();
  assert.equal(isDrained, true, "The server still waits after the last handshake");
});

/** Serves TLS with a virtual clock. Records the accepted sockets, the secured sockets and the reported errors. */
async function acceptorRig(t: TestContext, options: TlsOptions = {}, portAlpn: readonly string[] = []) {
  const clock = virtualClock();
  const events: TlsErrorEvent[] = [];
  const accepted: Socket[] = [];
  const secured: TLSSocket[] = [];
  const tls = tlsOf({ ...identity("server"), onTlsError: (event) => void events.push(event), ...options }, clock);
  const bindAddress = { address: "test", host: "test", port: 0, path: undefined };
  const acceptor = await createAcceptor(bindAddress, tls, portAlpn, (socket) =>
    secured.push(socket.on("error", ignore)),
  );
  const server = createServer({ allowHalfOpen: true }, (socket) => (accepted.push(socket), acceptor.accept(socket)));
  await once(server.listen(0, "127.0.0.1"), "listening");
  const { port } = server.address() as AddressInfo;
  t.after(() => {
    server.close();
    for (const socket of accepted) socket.destroy();
  });
  /** Opens a connection that stays open for writing. Returns both of its ends. */
  async function open(): Promise<{ near: Socket; far: Socket }> {
    const near = connect({ port, host: "127.0.0.1", allowHalfOpen: true }).on("error", ignore).resume();
    t.after(() => near.destroy());
    const [far] = (await once(server, "connection")) as [Socket];
    return { near, far };
  }
  /** Advances the clock, and asserts that the socket is closed at the last millisecond. */
  async function assertClosedAfter(ms: number, socket: Socket | undefined): Promise<void> {
    await clock.advance(ms - 1);
    const before = socket?.destroyed;
    await clock.advance(1);
    assert.deepEqual([before, socket?.destroyed], [false, true]);
  }
  return { clock, acceptor, port, events, accepted, secured, open, assertClosedAfter };
}

function ignore(): void {}

test("a silent client is disconnected after 10 s, and a plaintext client 1 s after its answer", async (t) => {
  const { clock, open, assertClosedAfter } = await acceptorRig(t);
  await assertClosedAfter(10_000, (await open()).far);
  const { near, far } = await open();
  near.write("PIPT");
  await once(near, "end");
  assert.equal(clock.waitingCount, 1, "The handshake timeout is cancelled");
  await assertClosedAfter(1_000, far);
});

test("a client that hangs up or resets its connection is closed at once, and leaves no timer", async (t) => {
  const { clock, open } = await acceptorRig(t);
  const [plain, reset] = [await open(), await open()];
  plain.near.write("PIPT");
  await once(plain.near, "end");
  plain.near.end("unread");
  reset.near.resetAndDestroy();
  await until(() => clock.waitingCount === 0);
  assert.deepEqual([plain.far.destroyed, reset.far.destroyed], [true, true]);
});

test("a handshake that stalls is reported, and its second half is timed by the clock", async (t) => {
  const { clock, port, events, accepted } = await acceptorRig(t, { handshakeTimeoutMs: 40 });
  await beginHandshake(t, port);
  await until(() => clock.waitingCount > 0);
  await clock.advance(19);
  assert.deepEqual([accepted[0]?.destroyed, clock.waitingCount], [false, 1]);
  await clock.advance(1);
  await until(() => events.length > 0);
  assert.match(String(events[0]?.error.message), /to 127\.0\.0\.1:\d+ failed: the TLS handshake timed out/u);
  assert.match(String(events[0]?.peerAddress), /^127\.0\.0\.1:\d+$/u);
});

test("a slow handshake that succeeds leaves no timeout, and its close is no failure", async (t) => {
  const { clock, port, events, accepted, secured } = await acceptorRig(t, { handshakeTimeoutMs: 20 });
  const finish = await beginHandshake(t, port);
  await until(() => clock.waitingCount > 0);
  finish();
  await until(() => secured.length > 0);
  assert.deepEqual([clock.waitingCount, accepted[0]?.timeout, secured[0]?.allowHalfOpen], [0, 0, true]);
  await once((secured[0] as TLSSocket).destroy(), "close");
  assert.deepEqual(events, []);
});

test("a drain waits 1 s for handshakes that have begun, and destroy ends only those, without a report", async (t) => {
  const { clock, acceptor, port, events, accepted, secured, open } = await acceptorRig(t, { handshakeTimeoutMs: 1e6 });
  (await beginHandshake(t, port))();
  await until(() => secured.length > 0);
  await open();
  await clock.runUntil(acceptor.drain(), { withinMs: 1 });
  await beginHandshake(t, port);
  const drained = acceptor.drain().then(() => clock.now());
  await clock.advance(2_000);
  assert.equal(await drained, 1_000);

  const waiting = acceptor.drain();
  acceptor.destroy();
  assert.deepEqual(
    accepted.map(({ destroyed }) => destroyed),
    [false, true, true],
  );
  await waiting;
  await until(() => clock.waitingCount === 0);
  await nextTurn();
  assert.deepEqual(events, []);
});

test("ALPN prefers the server's order and HTTP/2, and fails only if tls.alpn adds a protocol", async () => {
  for (const [alpn, ofPort, ofClient, chosen] of [
    [undefined, [], ["h2"], undefined],
    [["b", "a"], [], ["a", "b"], "b"],
    [undefined, ["http/1.1", "h2"], ["http/1.1", "h2"], "h2"],
    [["h2"], ["h2"], ["x", "y"], "x"],
    [["a"], ["h2"], ["h2", "a"], "a"],
    [["a"], ["h2"], ["x"], "rejected"],
  ] as const) {
    const streams = tcpStreams({ tls: { ...identity("server"), alpn } });
    await using station = await Station.open({
      ...streams,
      listen: (where, accept) => streams.listen(where, accept, { alpn: ofPort }),
    });
    const result = await tcpStreams({ tls: { ...trusting, alpn: ofClient } })
      .connect(station.address, patient())
      .then(
        async (stream) => (station.probe(stream), (await station.accepted()).stream.peer.alpn),
        () => "rejected",
      );
    assert.equal(result, chosen);
  }
});
