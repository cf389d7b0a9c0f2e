import assert from "node:assert/strict";
import { test } from "node:test";
import { createClient, createServer } from "pipit";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";

// A native client dials once for each call instead; see the comment of `connection.backoff`.
for (const [name, { transport }] of Object.entries(protocols).filter(([name]) => name !== "native")) {
  test(`a peer that closes each connection is dialed ten times a second, and used once it serves [${name}]`, async () => {
    const clock = virtualClock();
    const network = simulatedNetwork({ clock, latencyMs: 1 });
    let dials = 0;
    const proxy = await network.host("server").listen({ host: "server", port: 1 }, (stream) => {
      dials++;
      stream.start({ onData() {}, onDrain() {}, onEnd() {}, onClose() {} });
      stream.end();
    });
    const options = { clock, random: seededRandom(1) };
    const client = createClient({ ...options, target: "server:1", transport: transport(network.host("client")) });
    const call = () => client.service(Probe).plain({ text: "hello" });
    while (clock.now() < 1000) assert.equal((await clock.runUntil(failure(call()))).code, "unavailable");
    assert.ok(dials <= 13, `${dials} dials`);

    await clock.runUntil(Promise.resolve(proxy.close()));
    const server = createServer(options).handle(Probe, { plain: (request: unknown) => request } as never);
    await clock.runUntil(server.listen({ port: 1, transport: transport(network.host("server")) }));
    assert.deepEqual(await clock.runUntil(call(), { withinMs: 200 }), { text: "hello" });
    await clock.runUntil(Promise.all([client.close(), server.close()]));
  });
}
