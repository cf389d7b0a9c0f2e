import assert from "node:assert/strict";
import { bytes, oneway, service, u32, unary } from "pipit";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";

const Files = service("test.Files", { note: oneway(bytes), put: unary(bytes, u32) });

holdsEverywhere((it) => {
  it("the chunks of a request that begins in a one-way call's onEnd follow their header", async (world) => {
    const server = world.server().handle(Files, { note() {}, put: (data) => data.length });
    const files = world.client(await world.listen(server)).service(Files);
    await world.run(files.put(new Uint8Array(1)));
    const put = (): Promise<number> => files.put(new Uint8Array(70_000));
    const calls = [put()];
    await world.run(files.note(new Uint8Array(40_000), { onEnd: () => void calls.push(put()) }));
    assert.deepEqual(await world.run(Promise.all(calls)), [70_000, 70_000]);
  });
});
