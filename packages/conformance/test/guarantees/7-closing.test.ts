import assert from "node:assert/strict";
import { Probe } from "../support/contracts.ts";
import { holdsEverywhere } from "../support/suite.ts";
import { closingGuarantee } from "./7-closing.ts";

holdsEverywhere(closingGuarantee);

holdsEverywhere((it) => {
  it("native one-way calls in transit still run after a close without a grace period", {
    only: "simulated network",
  }, async (world) => {
    const ran: string[] = [];
    const server = world.server().handle(Probe, { note: ({ text }: { text: string }) => void ran.push(text) } as never);
    const probe = world.client(await world.listen(server)).service(Probe);
    await world.run(probe.note({ text: "first" }));
    await world.pass(100);
    await world.run(probe.note({ text: "in transit" }));
    await world.run(server.close({ graceMs: 0 }));
    assert.deepEqual(ran, ["first"]);
    await world.pass(100);
    assert.deepEqual(ran, ["first", "in transit"]);
  });
});
