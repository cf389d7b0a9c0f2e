import assert from "node:assert/strict";
import { serverStream, service, string, struct } from "pipit";
import { collect, deferred } from "../support/outcome.ts";
import { runAtRealPace, untilAtRealPace } from "../support/real-pace.ts";
import type { Guarantee } from "../support/suite.ts";

const Text = struct({ text: string });
const Feed = service("laws.Feed", { items: serverStream(Text, Text, { compress: true }) });

/** Decompression is asynchronous, and a failure must not overtake it. */
export const interruptedStreams: Guarantee = (it) => {
  it("compressed items that precede a reset reach the reader before its error", {
    only: "simulated network",
    needs: ["streams", "connections", "items before resets"],
  }, async (world) => {
    // The item takes a few kilobytes on the network, and several turns of the event loop to decompress.
    const text = Array.from({ length: 2000 }, (_, i) => i)
      .join()
      .padEnd(200_000);
    const server = world.server().handle(Feed, {
      async *items() {
        yield { text };
        await deferred().promise;
      },
    });
    const feed = world.client(await world.listen(server), { retries: false }).service(Feed);
    const reading = collect(feed.items({ text: "" }));
    await untilAtRealPace(world, () => world.faults.passedBytes.received > 2000);
    await world.pass(1);
    world.faults.reset();
    const { items, error } = await runAtRealPace(world, reading);
    assert.deepEqual([items.length, error?.code], [1, "unavailable"]);
  });
};
