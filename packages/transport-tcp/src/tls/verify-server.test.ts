// packages/conformance/test/protocols/verify-server.test.ts has real handshakes, for every protocol.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerCertificate } from "@pipit/core";
import { type AssertServer, serverAssertion } from "./verify-server.ts";

const certificate = {} as PeerCertificate;

function assertionOf(verifyServer: (certificate: PeerCertificate, serverName: string) => unknown): AssertServer {
  return serverAssertion({ verifyServer: verifyServer as () => boolean }) ?? assert.fail("verifyServer was ignored");
}

test("verifyServer gets the certificate and the server's name, and accepts the server with true", () => {
  assertionOf((given, serverName) => given === certificate && serverName === "orders")(certificate, "orders");
  assert.equal(serverAssertion({}), undefined);
});

test("any other outcome of verifyServer rejects the server", () => {
  for (const [verifyServer, message] of [
    [() => false, /rejected the server's certificate/],
    [() => assert.fail("A bug"), /threw an error/],
    [() => undefined, /must return true or false synchronously/],
    [() => Promise.resolve(true), /must return true or false synchronously/],
    [() => Promise.reject(new Error("A bug")), /must return true or false synchronously/],
  ] as const) {
    assert.throws(() => assertionOf(verifyServer)(certificate, "orders"), message);
  }
});

test("a server without a verified certificate is rejected, whatever verifyServer returns", () => {
  assert.throws(() => assertionOf(() => true)(undefined, "orders"), /no verified certificate/);
});
