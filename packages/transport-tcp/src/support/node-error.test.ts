import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { RpcError } from "@pipit/core";
import { connectError, ignoredCertificateError, listenError, platformCode, streamError } from "./node-error.ts";

const refused = withCode("connect ECONNREFUSED 127.0.0.1:1", "ECONNREFUSED");

test("a failed connect is unavailable, provably unsent, and names address and cause", () => {
  const error = connectError("db:1", refused);
  assert.deepEqual(
    [error.code, error.handled, error.cause, error.message],
    ["unavailable", "no", refused, "Cannot connect to db:1: connection refused (ECONNREFUSED)"],
  );
});

test("errors are recognised by their code, never by their text", () => {
  assert.equal(connectError("db:1", new Error("ECONNREFUSED")).message, "Cannot connect to db:1: ECONNREFUSED");
  assert.equal(connectError("db:1", withCode("gone", "EWHATEVER")).message, "Cannot connect to db:1: EWHATEVER");
  assert.equal(connectError("db:1", withCode("trick", "toString")).message, "Cannot connect to db:1: toString");
});

test("several attempts give each cause once", () => {
  const errors = [refused, withCode("", "ENETUNREACH"), refused];
  assert.equal(
    connectError("db:1", new AggregateError(errors)).message,
    "Cannot connect to db:1: connection refused (ECONNREFUSED); the network is unreachable (ENETUNREACH)",
  );
});

test("the attempts are listed although their error is from another realm, as under Jest", () => {
  const error: unknown = runInNewContext("new AggregateError([refused])", { refused });
  assert.equal(connectError("db:1", error).message, "Cannot connect to db:1: connection refused (ECONNREFUSED)");
});

test("an alert is explained under the names of every version of OpenSSL", () => {
  for (const [alert, why] of [
    [
      "HANDSHAKE_FAILURE",
      "the peer aborted the TLS handshake: it may require a client certificate (options tls.cert and tls.key)",
    ],
    ["CERTIFICATE_UNKNOWN", "the peer rejected our certificate"],
    ["BAD_CERTIFICATE", "the peer rejected our certificate"],
    ["CERTIFICATE_EXPIRED", "the peer rejected our certificate as expired"],
    ["CERTIFICATE_REVOKED", "the peer rejected our certificate as revoked"],
  ] as const) {
    for (const code of [`ERR_SSL_SSLV3_ALERT_${alert}`, `ERR_SSL_SSL/TLS_ALERT_${alert}`]) {
      assert.equal(connectError("db:1", withCode("", code)).message, `Cannot connect to db:1: ${why} (${code})`);
    }
  }
});

test("an RpcError passes as it is", () => {
  const own = new RpcError("invalid_argument", "Address");
  assert.equal(connectError("db:1", own), own);
  assert.equal(streamError("db:1", own), own);
  assert.equal(listenError({ address: "db:1", host: "db", port: 1, path: undefined }, own), own);
});

test("only a string counts as the code of an error", () => {
  const codes = [refused, { code: 7 }, {}, null, "EPIPE"].map(platformCode);
  assert.deepEqual(codes, ["ECONNREFUSED", undefined, undefined, undefined, undefined]);
});

test("the original error is the cause of each translated error", () => {
  const bindAddress = { address: "db:1", host: "db", port: 1, path: undefined };
  const errors = [
    streamError("db:1", refused),
    listenError(bindAddress, refused),
    ignoredCertificateError("db:1", refused),
  ];
  assert.deepEqual(
    errors.map(({ code }) => code),
    ["unavailable", "unavailable", "unauthenticated"],
  );
  for (const { cause } of errors) assert.equal(cause, refused);
});

test("a broken stream is unavailable, and whether it was handled stays open", () => {
  const error = streamError("db:1", withCode("write EPIPE", "EPIPE"));
  assert.deepEqual(
    [error.code, error.handled, error.message],
    ["unavailable", undefined, "The connection to db:1 failed: the peer closed the connection during a write (EPIPE)"],
  );
});

test("a failed listen names the address and what to do about it", () => {
  const port = { address: "10.0.0.1:80", host: "10.0.0.1", port: 80, path: undefined };
  const path = { address: "unix:/run/x", host: "", port: 0, path: "/run/x" };
  for (const [place, code, rpcCode, why] of [
    [port, "EADDRINUSE", "already_exists", "port 80 is taken by another socket"],
    [path, "EADDRINUSE", "already_exists", "another process listens at that path"],
    [port, "EACCES", "permission_denied", "no permission to bind port 80"],
    [path, "EACCES", "permission_denied", "no permission to create a socket at that path"],
    [port, "EADDRNOTAVAIL", "invalid_argument", "this machine has no address 10.0.0.1"],
    [port, "ENOTFOUND", "invalid_argument", "cannot resolve host 10.0.0.1"],
    [port, "EPERM", "permission_denied", "permission denied"],
    [port, "EAI_AGAIN", "unavailable", "the name server did not respond"],
    [port, "EAFNOSUPPORT", "invalid_argument", "the address family of 10.0.0.1 is not supported"],
    [port, "EMFILE", "resource_exhausted", "this process has too many files open"],
    [path, "ENOENT", "invalid_argument", "the directory does not exist"],
    [port, "ETIMEDOUT", "unavailable", "the connection timed out (ETIMEDOUT)"],
  ] as const) {
    const error = listenError(place, withCode("listen", code));
    assert.deepEqual([error.code, error.message], [rpcCode, `Cannot listen on ${place.address}: ${why}`]);
  }
});

function withCode(message: string, code: string): Error {
  return Object.assign(new Error(message), { code });
}
