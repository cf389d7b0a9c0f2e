import assert from "node:assert/strict";
import type { RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import type { Guarantee } from "../support/suite.ts";

/** Keepalive runs only while calls are open, so these calls end before it would send a ping. */
export const silentConnections: Guarantee = (it) => {
  it("a silently dropped connection is replaced, although every call has a timeout of 1 s", {
    only: "virtual clock",
  }, async (world) => {
    const server = world.server().handle(Probe, { plain: (request: object) => request } as never);
    const probe = world.client(await world.listen(server)).service(Probe);
    const call = () => probe.plain({ text: "" }, { timeoutMs: 1000 });
    // The second round shows that the new connection is checked too.
    for (let round = 0; round < 2; round++) {
      await world.run(call());
      // Lets the keepalive of that call stop.
      await world.pass(20_000);
      world.faults.freeze();
      const codes: string[] = [];
      while (codes.length < 10 && codes.at(-1) !== "ok") {
        codes.push(await world.run(codeOf(call())));
        await world.pass(3000);
      }
      // The fourth call ends 12 s after the first, and is followed by a ping. The sixth ends 8 s after that.
      assert.match(codes.join(" "), /^(deadline_exceeded ){0,6}ok$/);
    }
  });
};

function codeOf(call: Promise<unknown>): Promise<string> {
  return call.then(
    () => "ok",
    (error: RpcError) => error.code,
  );
}
