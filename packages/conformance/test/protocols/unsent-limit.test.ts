import assert from "node:assert/strict";
import { test } from "node:test";
import { Probe } from "../support/contracts.ts";
import { protocols } from "../support/protocols.ts";
import { runIn } from "../support/suite.ts";
import { type MakeWorld, worldsOf } from "../support/world.ts";

for (const [name, { transport }] of Object.entries(protocols)) {
  test(`a maxUnsentBytes below the socket's high-water mark does not stall a connection [${name}]`, () =>
    runIn(worldsOf(transport)["simulated network"] as MakeWorld, async (world) => {
      // Slightly more than the 256 KiB that the simulated kernels buffer.
      const reply = { text: "x".repeat(290_000) };
      const server = world.server({ limits: { maxUnsentBytes: 1000 } }).handle(Probe, { plain: () => reply } as never);
      const { plain } = world.client(await world.listen(server)).service(Probe);
      for (let i = 0; i < 3; i++) assert.deepEqual(await world.run(plain({ text: "" })), reply);
    }));

  test(`a client's maxUnsentBytes below the socket's high-water mark does not stall its calls [${name}]`, () =>
    runIn(worldsOf(transport)["simulated network"] as MakeWorld, async (world) => {
      const address = await world.listen(world.server().handle(Probe, { note() {} } as never));
      const { note } = world.client(address, { limits: { maxUnsentBytes: 1000 } }).service(Probe);
      // No reply wakes the second call.
      await world.run(note({ text: "x".repeat(290_000) }).then(() => note({ text: "" })));
    }));
}
