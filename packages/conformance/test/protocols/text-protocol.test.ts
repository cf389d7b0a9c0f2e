// The example of docs/spec/custom-protocols.md. It has no code for limits or draining: the connection layer provides them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { service, string, unary } from "pipit";
import { deferred, failure } from "../support/outcome.ts";
import { type World, worldsOf } from "../support/world.ts";
import { textProtocol } from "./text-protocol.ts";

const Text = service("text.Text", { repeat: unary(string, string) });
const { repeat } = Text.methods;

function inWorld(name: string, body: (world: World) => Promise<void>): void {
  test(name, async (t) => {
    const world = worldsOf(textProtocol)["simulated network"]?.() as World;
    t.after(() => world.end());
    await body(world);
  });
}

inWorld("a request above the server's maxMessageBytes fails, and the connection stays usable", async (world) => {
  const server = world.server({ limits: { maxMessageBytes: 1000 } }).handle(Text, { repeat: (text) => text });
  const client = world.client(await world.listen(server));
  const error = await world.run(failure(client.call(repeat, "x".repeat(100_000))));
  assert.deepEqual([error.code, error.handled], ["resource_exhausted", "no"]);
  assert.match(error.message, /^Request of \d+ bytes exceeds the limit of 1000 \(limits\.maxMessageBytes or /);
  assert.equal(await world.run(client.call(repeat, "short")), "short");
});

inWorld("a reply above the client's maxMessageBytes fails only its call", async (world) => {
  const server = world.server().handle(Text, { repeat: (text) => text.repeat(200) });
  const client = world.client(await world.listen(server), { limits: { maxMessageBytes: 1000 } });
  const [error, reply] = await world.run(
    Promise.all([failure(client.call(repeat, "too long")), client.call(repeat, "a")]),
  );
  assert.deepEqual([error.code, error.handled, reply.length], ["resource_exhausted", "yes", 200]);
});

inWorld("calls above the server's maxStreams are refused", async (world) => {
  const gate = deferred();
  const server = world.server({ limits: { maxStreams: 1 } });
  server.handle(Text, { repeat: (text) => gate.promise.then(() => text) });
  const client = world.client(await world.listen(server));
  const first = client.call(repeat, "first");
  const error = await world.run(failure(client.call(repeat, "second")));
  assert.deepEqual([error.code, error.handled], ["resource_exhausted", "no"]);
  gate.resolve();
  assert.equal(await world.run(first), "first");
});

inWorld("a client that stalls inside a frame is disconnected", async (world) => {
  const server = world.server().handle(Text, { repeat: (text) => text });
  const peer = await world.stranger(await world.listen(server));
  peer.send(Buffer.of(0, 0, 0, 50), Buffer.from("#1 call"));
  await world.pass(9000);
  assert.equal(peer.ended(), false);
  await world.pass(2000);
  assert.equal(peer.ended(), true);
});

inWorld("a closing server finishes running calls, refuses new ones, and then closes the connection", async (world) => {
  const gate = deferred();
  const server = world.server().handle(Text, { repeat: (text) => gate.promise.then(() => text) });
  const client = world.client(await world.listen(server));
  const running = client.call(repeat, "running");
  await world.until(() => server.stats().inFlight === 1);
  const closed = server.close();
  await world.pass(10);
  const late = await world.run(failure(client.call(repeat, "late", { timeoutMs: 500 })));
  assert.equal(late.handled, "no");
  gate.resolve();
  assert.equal(await world.run(running), "running");
  await world.run(closed);
  assert.equal(server.stats().connections, 0);
});
