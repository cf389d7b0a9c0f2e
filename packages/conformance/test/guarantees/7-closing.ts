import assert from "node:assert/strict";
import { memoryRegistry, type Registry } from "pipit";
import { Probe } from "../support/contracts.ts";
import { deferred, failure, outcome } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";

/** A client or server that closes while a call is still on its way either finishes the call, or ends it. */
export const closingGuarantee: Guarantee = (it) => {
  it("a closing client finishes a call that awaits the registry's first answer", async (world) => {
    const registry = memoryRegistry();
    await world.listen(world.server({ registry }).handle(Probe, { plain: (request: object) => request } as never));
    const client = world.client({ registry });
    const call = client.call(Probe.methods.plain, { text: "a" });
    const [reply] = await world.run(Promise.all([call, client.close({ graceMs: world.span(1000) })]));
    assert.deepEqual(reply, { text: "a" });
  });

  it("a closing client ends a call whose server left the registry while it connected", {
    only: "simulated network",
  }, async (world) => {
    const server = world.server().handle(Probe, { plain: () => new Promise(() => undefined) } as never);
    const [host = "", port] = (await world.listen(server)).split(":");
    for (const closeAfterMs of [0, 100]) {
      const registry = memoryRegistry();
      const lease = await registry.register({ id: "a", service: Probe.name, host, port: Number(port) });
      const client = world.client({ registry });
      const probe = client.service(Probe);
      await world.pass(10);
      void failure(probe.plain({ text: "" }));
      await lease.release();
      await world.pass(closeAfterMs);
      await world.run(client.close({ graceMs: 0 }));
      await world.pass(100);
      assert.equal(client.stats().inFlight, 0);
    }
  });

  it("no handler starts after close, although a slow registry has used up the grace period", async (world) => {
    const [registry, drained] = [memoryRegistry(), deferred()];
    const register: Registry["register"] = registry.register.bind(registry);
    registry.register = async (instance) => ({ ...(await register(instance)), drain: () => drained.promise });
    const ran: string[] = [];
    const server = world.server({ registry }).handle(Probe, {
      plain: ({ text }: { text: string }) => (ran.push(text), { text }),
    } as never);
    const probe = world.client(await world.listen(server)).service(Probe);
    await world.run(probe.plain({ text: "before" }));
    await world.run(
      server.close({ graceMs: 100 }).then(() => failure(probe.plain({ text: "after" }, { timeoutMs: 100 }))),
    );
    drained.resolve();
    await world.pass(100);
    assert.deepEqual(ran, ["before"]);
  });

  it("a shutdown answers or refuses a call whose connection is still in authenticate", {
    needs: ["go-away"],
  }, async (world) => {
    const [asked, approval] = [deferred(), deferred<string>()];
    const server = world.server({ authenticate: () => (asked.resolve(), approval.promise) });
    server.handle(Probe, { plain: (request: object) => request } as never);
    const call = outcome(world.client(await world.listen(server)).call(Probe.methods.plain, { text: "a" }));
    await world.run(asked.promise);
    await world.pass(20);
    const closed = server.close();
    await world.pass(20);
    assert.equal(server.stats().state, "draining");
    approval.resolve("friend");
    const end = await world.run(call);
    if ("error" in end) assert.equal(end.error.handled, "no", end.error.message);
    await world.run(closed);
  });
};
