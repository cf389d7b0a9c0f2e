import assert from "node:assert/strict";
import { service } from "pipit";
import { Probe } from "../support/contracts.ts";
import { deferred, failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";

const Late = service("laws.Late", { plain: Probe.methods.plain });

/** No connection remembers that a method was missing. */
export const lateServices: Guarantee = (it) => {
  it("a service added after listen reaches a client that asked too early, and its open calls finish", async (world) => {
    const [started, reply] = [deferred(), deferred<{ text: string }>()];
    const server = world.server().handle(Probe, { plain: () => (started.resolve(), reply.promise) } as never);
    const client = world.client(await world.listen(server));
    // Without a deadline, all requests have the same headers, by which a server may cache their route.
    const callLate = () => client.call(Late.methods.plain, { text: "late" }, { timeoutMs: Number.POSITIVE_INFINITY });
    const open = client.call(Probe.methods.plain, { text: "" });
    await world.run(started.promise);
    for (let count = 0; count < 3; count++) assert.equal((await world.run(failure(callLate()))).code, "unimplemented");
    server.handle(Late, { plain: (request) => (reply.resolve({ text: "open" }), request) });
    assert.deepEqual(await world.run(Promise.all([callLate(), open])), [{ text: "late" }, { text: "open" }]);
  });
};
