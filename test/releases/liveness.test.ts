import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { Search } from "./programs/liveness.ts";
import { Releases } from "./releases.ts";

/* The liveness simulation is able to find hangs: it finds those that 1.0 is known to have. */

const releases = new Releases(["1.0"]);
after(() => releases[Symbol.asyncDispose]());

const knownHangs: Readonly<Record<string, Search>> = {
  "unread streams stop the connection": { kinds: ["upload"], fault: "upload: hangs until the end" },
  "a paused connection reads no cancellation": { kinds: ["hold"], fault: "hold: cancellation is lost" },
  "nested calls wait for their parents' memory": { kinds: ["nested"], fault: "nested: hangs until the end" },
};

for (const [name, search] of Object.entries(knownHangs)) {
  test(`the simulation finds in 1.0 that ${name}`, async () => {
    const simulation = await releases.start("1.0", "liveness");
    assert.equal(typeof (await simulation.request(search)), "number");
  });
}
