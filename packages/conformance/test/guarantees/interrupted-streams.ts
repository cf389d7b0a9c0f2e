import assert from "node:assert/strict";
import { serverStream, service, string, struct } from "pipit";
import { Probe } from "../support/contracts.ts";
import { collect, deferred } from "../support/outcome.ts";
import { runAtRealPace, untilAtRealPace } from "../support/real-pace.ts";
import type { Guarantee } from "../support/suite.ts";

const Text = struct({ text: string });
const Feed = service("laws.Feed", { items: serverStream(Text, Text, { compress: true }) });

/** A failure must not overtake the items that wait for their reader, or for decompression. */
export const interruptedStreams: Guarantee = (it) => {
  it("unread items that precede a reset reach the reader before its error", {
    needs: ["streams", "connections"],
  }, async (world) => {
    const sent = ["a", "b", "c"].map((letter) => ({ text: letter.repeat(3000) }));
    const server = world.server().handle(Probe, {
      async *items() {
        yield* sent;
        await deferred().promise;
      },
    } as never);
    const client = world.client(await world.listen(server), { retries: false });
    const stream = client.service(Probe).items({ text: "" });
    await world.run(stream.next());
    // Some worlds count the bytes at the server.
    await world.until(() => Object.values(world.faults.passedBytes).some((bytes) => bytes > 9000));
    await world.pass(50);
    world.faults.reset();
    await world.pass(50);
    const { items, error } = await world.run(collect(stream));
    assert.deepEqual([items, error?.code], [sent.slice(1), "unavailable"]);
  });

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
