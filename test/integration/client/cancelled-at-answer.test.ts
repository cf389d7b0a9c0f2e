import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer, RpcError, service, string, unary } from "pipit";
import { memory } from "pipit/testing";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";

const Bank = service("test.Bank", { charge: unary(string, string) });

const cases = [
  { name: "a reply", text: "", onEnd: undefined },
  { name: "a reply with onEnd", text: "", onEnd: () => {} },
  { name: "an error", text: "fail", onEnd: undefined },
];

for (const { name, text, onEnd } of cases) {
  test(`a call counts as handled if it is cancelled while its answer frees a stream: ${name}`, async () => {
    const transport = memory();
    const limits = { maxStreams: 1, maxMessageBytes: 100_000 };
    await using server = createServer({ limits }).handle(Bank, {
      charge(request) {
        if (request === "fail") throw new RpcError("aborted", "Not confirmed");
        return request;
      },
    });
    await server.listen({ transport });
    await using client = createClient({ target: transport.address, transport, limits });
    const { charge } = client.service(Bank);
    await charge("");

    const batch = new AbortController();
    const answered = failure(charge(text, { signal: batch.signal, onEnd }));
    // Too large to send, so it ends as soon as it gets the stream.
    const waiting = failure(charge("x".repeat(200_000), { onEnd: () => batch.abort() }));
    const { code, handled, record } = await answered;
    assert.deepEqual([code, handled, record?.attempts.length], ["cancelled", "yes", 1]);
    assert.equal((await waiting).handled, "no");
  });
}
