// Runs in its own process: it replaces a timer before Pipit is imported, as a test framework's setup file does.
import assert from "node:assert/strict";
import { test } from "node:test";
import timers from "node:timers";

test("a TLS handshake completes although setImmediate was faked before the import", { timeout: 60_000 }, async (t) => {
  const fake = t.mock.method(timers, "setImmediate", () => ({ unref() {} }));
  const { tcpStreams } = await import("@pipit/transport-tcp");
  const { identity, Station, trusting } = await import("./fixtures.ts");
  await using station = await Station.open(tcpStreams({ tls: identity("server") }));
  const { near } = await station.pair(tcpStreams({ tls: trusting }));
  assert.equal(near.stream.peer.certificate?.commonName, "localhost");
  assert.notEqual(fake.mock.callCount(), 0);
});
