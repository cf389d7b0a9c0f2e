import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { serverStream, service, string, struct } from "pipit";
import { collect, deferred } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

const Text = struct({ text: string });
const Feed = service("laws.Feed", { items: serverStream(Text, Text, { compress: true }) });

/** Like `world.until`, and keeps virtual time from running ahead of zlib's threads. */
async function until(world: World, condition: () => boolean): Promise<void> {
  for (let ms = 0; ms < 60_000 && !condition(); ms++) await sleep(1).then(() => world.pass(1));
}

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
    let hasEnded = false;
    const reading = collect(feed.items({ text: "" })).finally(() => (hasEnded = true));
    await until(world, () => world.faults.passedBytes.received > 2000);
    await world.pass(1);
    world.faults.reset();
    await until(world, () => hasEnded);
    const { items, error } = await world.run(reading);
    assert.deepEqual([items.length, error?.code], [1, "unavailable"]);
  });
};
