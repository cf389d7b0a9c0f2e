import { once } from "node:events";
import type { Context } from "pipit";
import { Probe } from "../support/contracts.ts";
import { deferred } from "../support/outcome.ts";
import { holdsEverywhere } from "../support/suite.ts";
import { drainGuarantee } from "./7-drain.ts";

holdsEverywhere(drainGuarantee);

// Only over the native protocol: other listeners, such as Dubbo's, wait for one-way handlers themselves.
holdsEverywhere((it) => {
  it("a closing server does not wait for a one-way handler whose caller has disconnected", async (world) => {
    const started = deferred();
    const server = world.server().handle(Probe, {
      note: (_: unknown, { signal }: Context) => (started.resolve(), once(signal, "abort")),
    } as never);
    const client = world.client(await world.listen(server));
    await world.run(
      Promise.all([client.call(Probe.methods.note, { text: "" }, { timeoutMs: 600_000 }), started.promise]),
    );
    await world.run(client.close());
    let isClosed = false;
    void server.close({ graceMs: 600_000 }).then(() => (isClosed = true));
    await world.until(() => isClosed);
  });
});
