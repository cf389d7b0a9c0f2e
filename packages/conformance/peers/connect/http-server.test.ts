// The Connect and gRPC-Web cases of Connect's conformance suite, against a server. None may fail.
import assert from "node:assert/strict";
import { test } from "node:test";
import { runSuite } from "./runner.ts";

/** `npm run test:extended` runs all combinations of HTTP version, protocol, codec, compression and TLS. */
const isFull = process.env["CONNECT_MATRIX"] === "full";
const [features, cases] = isFull ? ["http-server-full.yaml", 2944] : ["http-server.yaml", 797];

test(`a server passes ${cases} Connect and gRPC-Web cases of Connect's conformance suite`, async (t) => {
  const transport = new URL("programs/http-server-transport.ts", import.meta.url);
  assert.equal(await runSuite(t, "server", { features: new URL(features, import.meta.url), transport }), cases);
});
