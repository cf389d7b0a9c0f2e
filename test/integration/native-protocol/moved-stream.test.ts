import assert from "node:assert/strict";
import { serverStream, service, string, struct } from "pipit";
import { collect } from "../../../packages/conformance/test/support/outcome.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";

const Files = service("moved.Files", { list: serverStream(struct({ path: string }), string, { idempotency: "safe" }) });

holdsEverywhere((it) => {
  // The client cancels the first attempt, which frees its encoded request.
  it("a stream that leaves a stalled connection keeps its request", { only: "simulated network" }, async (world) => {
    const server = world.server().handle(Files, {
      async *list({ path }) {
        yield path;
      },
    });
    const files = world.client(await world.listen(server)).service(Files);
    await world.run(collect(files.list({ path: "first" })));
    world.faults.freeze();
    const request = { path: "original" };
    const replies = collect(files.list(request));
    await world.pass(1);
    request.path = "changed";
    const { items, error } = await world.run(replies);
    assert.deepEqual([items, error], [["original"], undefined]);
  });
});
