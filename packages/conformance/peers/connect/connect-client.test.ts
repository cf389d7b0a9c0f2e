// The Connect cases of Connect's conformance suite, over HTTP/1.1 and HTTP/2, with Protobuf and ProtoJSON.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type KnownDifference, runSuite } from "./runner.ts";

/**
 * The only cases that may fail: a response body ends cleanly before the stream's last envelope. The Connect protocol names no code for
 * that, and the suite expects `internal` or `unknown`. Pipit reports `unavailable`, as for a broken connection, because a proxy can
 * end the body in this way when it loses its server. `resumeStream` restarts after `unavailable`, but not after the suite's codes.
 */
const truncatedStream: KnownDifference = {
  cases: /\/(?:no-end-stream|incomplete-message|incomplete-message-prefix)$/,
  reason: /^actual error \{code: 14 \(unavailable\), message: "The response stream ended without its last envelope .*$/,
};

const connect = {
  features: new URL("connect-client.yaml", import.meta.url),
  transport: new URL("programs/connect-client-transport.ts", import.meta.url),
  knownDifference: truncatedStream,
};

test("a client passes 1,736 Connect cases of Connect's conformance suite, all but 20 truncated streams", async (t) => {
  assert.equal(await runSuite(t, "client", connect), 1736);
});
