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

test("a one-way call runs although its client closes during decompression [grpc]", () =>
  runIn(worldsOf(protocols.grpc.transport)["tcp"] as MakeWorld, runsLastNote));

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
