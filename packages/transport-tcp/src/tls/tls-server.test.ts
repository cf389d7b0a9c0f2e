import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { Duplex } from "node:stream";
import { test, type TestContext } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { connect as connectTls } from "node:tls";
import { virtualClock } from "@pipit/simulation";
import { tcpStreams } from "@pipit/transport-tcp";
import { identity, Station, trusting } from "../../test/fixtures.ts";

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
