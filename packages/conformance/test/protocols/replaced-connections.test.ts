import assert from "node:assert/strict";
import { Probe } from "../support/contracts.ts";
import { protocols } from "../support/protocols.ts";
import { type Guarantee, holdsOver } from "../support/suite.ts";

const replacedConnections: Guarantee = (it) => {
  it("without pings, a replaced connection closes at idleTimeoutMs, so that the next stall is survived too", async (world) => {
    let runs = 0;
    const server = world.server().handle(Probe, {
      plain: (request: object) => request,
      safe: (request: object) => (++runs % 2 === 1 ? new Promise(() => undefined) : request),
    } as never);
    const probe = world.client(await world.listen(server), { connection: { idleTimeoutMs: 1000 } }).service(Probe);
    for (const text of ["first", "second"]) {
      assert.deepEqual(await world.run(probe.safe({ text })), { text });
      // Calls on the replacement must not keep the stalled connection open.
      for (let count = 0; count < 30; count++) {
        await world.run(probe.plain({ text }));
        await world.pass(100);
      }
    }
  });
};

holdsOver(protocols.thrift, [replacedConnections], ["simulated network"]);
