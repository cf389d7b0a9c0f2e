import assert from "node:assert/strict";
import { test } from "node:test";
import { createTransport } from "@pipit/protocol";
import { oneway, service, string, struct, unary } from "pipit";
import { simulatedCompression } from "../../../protocol/test/support/simulated-compression.ts";
import { protocols } from "../support/protocols.ts";
import { runIn } from "../support/suite.ts";
import { type MakeWorld, type World, worldsOf } from "../support/world.ts";

const Text = struct({ text: string });
const Log = service("Log", { say: unary(Text, Text), hold: unary(Text, Text), note: oneway(Text, { compress: true }) });

/** Connects a client, so that its next requests are compressed. */
async function connect(world: World) {
  const events: string[] = [];
  const server = world.server().handle(Log, {
    say: (request) => request,
    hold: (_, { signal }) => new Promise(() => signal.addEventListener("abort", () => events.push("abort"))),
    note: () => void events.push("note"),
  });
  const client = world.client(await world.listen(server));
  const log = client.service(Log);
  await world.run(log.say({ text: "" }));
  const noteAndClose = () =>
    world.run(log.note({ text: "x".repeat(500_000) }).then(() => client.close({ graceMs: 0 })));
  return { events, log, noteAndClose };
}

/** Runs a test of the native protocol in which each decompression takes `delayMs`. */
function withSlowDecompression(delayMs: number, body: (world: World) => Promise<void>): Promise<void> {
  const compression: ReturnType<typeof simulatedCompression> = {
    algorithms: ["deflate"],
    pack: (...args) => simulatedCompression(world.clock as never).pack(...args),
    unpack: (...args) => simulatedCompression(world.clock as never, delayMs).unpack(...args),
  };
  const world = (worldsOf((streams) => createTransport(streams, { compression }))["memory"] as MakeWorld)();
  return runIn(() => world, body);
}

async function runsLastNote(world: World): Promise<void> {
  const { events, noteAndClose } = await connect(world);
  await noteAndClose();
  await world.until(() => events.includes("note"));
}

test("a one-way call runs although its client closes during decompression [native]", () =>
  withSlowDecompression(100, runsLastNote));

for (const name of ["grpc", "triple", "http1", "http2"] as const) {
  test(`a one-way call runs although its client closes during decompression [${name}]`, () =>
    runIn(worldsOf(protocols[name].transport)["tcp"] as MakeWorld, runsLastNote));
}

test("a closed connection does not wait long for decompression", () =>
  withSlowDecompression(3000, async (world) => {
    const { events, noteAndClose } = await connect(world);
    await noteAndClose();
    await world.pass(4000);
    assert.deepEqual(events, []);
  }));

test("decompression does not delay the cancellation of other calls", () =>
  withSlowDecompression(100, async (world) => {
    const { events, log, noteAndClose } = await connect(world);
    const held = assert.rejects(log.hold({ text: "" }));
    await noteAndClose();
    await world.pass(10);
    assert.deepEqual(events, ["abort"]);
    await held;
  }));

for (const name of ["native", "grpc", "triple", "http2"] as const) {
  test(`one-way calls beyond maxStreams run although their client closes [${name}]`, () =>
    runIn(worldsOf(protocols[name].transport)["memory"] as MakeWorld, async (world) => {
      let started = 0;
      const server = world.server({ limits: { maxStreams: 2 } }).handle(Log, {
        note() {
          started++;
          return new Promise<void>((resolve) => world.clock.after(100, resolve));
        },
      } as never);
      const client = world.client(await world.listen(server));
      const notes = Array.from({ length: 20 }, () => client.service(Log).note({ text: "" }));
      await world.run(Promise.all(notes).then(() => client.close()));
      await world.pass(5000);
      assert.equal(started, 20);
    }));
}

test("calls beyond maxStreams keep waiting while their client is open, and only one-way calls outlive it", () =>
  runIn(worldsOf(protocols.native.transport)["memory"] as MakeWorld, async (world) => {
    const events: string[] = [];
    const server = world.server({ limits: { maxStreams: 1 } }).handle(Log, {
      hold: (_, { signal }) => new Promise((_resolve, reject) => signal.addEventListener("abort", reject)),
      say: (request) => (events.push("say"), request),
      note: () => void events.push("note"),
    });
    const client = world.client(await world.listen(server));
    const log = client.service(Log);
    const failures = [assert.rejects(log.hold({ text: "" })), assert.rejects(log.say({ text: "" }))];
    await world.run(log.note({ text: "" }));
    await world.pass(1000);
    assert.deepEqual(events, []);
    await world.run(client.close({ graceMs: 0 }));
    await world.pass(1000);
    assert.deepEqual(events, ["note"]);
    await Promise.all(failures);
  }));
