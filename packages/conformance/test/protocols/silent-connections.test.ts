// The guarantees show that a dead connection is replaced. These tests show which connections are kept.
import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom, simulatedNetwork, virtualClock } from "@pipit/simulation";
import { type CallOptions, createClient, createServer, type RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import { protocols } from "../support/protocols.ts";

/** Connects a client. `call` returns the reply or the error code. The server never answers "hang". */
async function connect(name: keyof typeof protocols) {
  const clock = virtualClock();
  const network = simulatedNetwork({ clock, latencyMs: 1 });
  const [serverHost, clientHost] = [network.host("server"), network.host("client")];
  const notes: string[] = [];
  const server = createServer({ clock: serverHost.clock, onError: () => undefined }).handle(Probe, {
    plain: (request: { text: string }) => (request.text === "hang" ? new Promise(() => undefined) : request),
    note: ({ text }: { text: string }) => void notes.push(text),
  } as never);
  await clock.runUntil(server.listen({ port: 1, transport: protocols[name].transport(serverHost) }));
  const transport = protocols[name].transport(clientHost);
  const client = createClient({ target: "server:1", clock, random: seededRandom(1), transport });
  const probe = client.service(Probe);
  const start = (text: string, options?: CallOptions): Promise<string> =>
    probe.plain({ text }, { timeoutMs: 1000, ...options }).then(
      (reply) => reply.text,
      (error: RpcError) => error.code,
    );
  /** Makes `count` calls, 3 s apart, and returns the last result. */
  async function call(text: string, count = 1, options?: () => CallOptions): Promise<string> {
    const result = await clock.runUntil(start(text, options?.()));
    await clock.advance(3000);
    return count === 1 ? result : call(text, count - 1, options);
  }
  /** Options with which the caller cancels its call after half a second. */
  function cancelled(): CallOptions {
    const controller = new AbortController();
    clock.after(500, () => controller.abort());
    return { signal: controller.signal };
  }
  const note = (text: string): Promise<unknown> => clock.runUntil(probe.note({ text }));
  assert.equal(await call("a"), "a");
  await clock.advance(20_000);
  const [link] = network.links;
  return { clock, network, link, serverHost, notes, start, call, note, cancelled };
}

for (const name of ["native", "grpc", "triple", "dubbo", "http2"] as const) {
  test(`${name}: a server whose handlers all hang keeps its connection`, async () => {
    const { network, link, call, cancelled } = await connect(name);
    assert.equal(await call("hang", 15), "deadline_exceeded");
    assert.equal(await call("hang", 15, cancelled), "cancelled");
    assert.ok(network.links.length === 1 && network.links[0] === link);
  });

  test(`${name}: a dead connection is replaced although its callers cancel before their deadlines`, async () => {
    const { network, call, cancelled } = await connect(name);
    network.links[0]?.silence();
    assert.equal(await call("a", 7, cancelled), "a");
  });

  test(`${name}: an open call finishes on a connection that was replaced while its server was blocked`, async () => {
    const { clock, network, link, serverHost, start, call } = await connect(name);
    serverHost.freeze();
    await call("a", 5);
    const [short, long] = [start("a"), start("late", { timeoutMs: 30_000 })];
    assert.equal(await clock.runUntil(short), "deadline_exceeded");
    await clock.advance(500);
    serverHost.thaw();
    assert.equal(await clock.runUntil(long), "late");
    assert.equal(await call("a"), "a");
    assert.ok(network.links.length === 1 && network.links[0] !== link);
  });
}

for (const name of ["native", "dubbo"] as const) {
  test(`${name}: one-way calls arrive after a partition in which short calls time out`, async () => {
    const { clock, network, notes, call, note } = await connect(name);
    network.partition(["client"], ["server"]);
    const sent = ["a", "b", "c", "d", "e"];
    for (const text of sent) {
      await note(text);
      assert.equal(await call("a", 2), "deadline_exceeded");
    }
    network.heal();
    await clock.advance(1000);
    assert.deepEqual(notes, sent);
  });

  for (const proof of ["a later reply", "a minute of idleness"]) {
    test(`${name}: after ${proof}, a one-way call does not keep a dead connection in use`, async () => {
      const { clock, network, call, note } = await connect(name);
      await note("a");
      await (proof === "a later reply" ? call("a") : clock.advance(40_000));
      await clock.advance(20_000);
      network.links[0]?.silence();
      assert.equal(await call("a", 7), "a");
    });
  }
}
