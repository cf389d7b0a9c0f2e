import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Releases } from "./releases.ts";

/* The search for harm is able to find it: it finds what the safeguards of 5b9d9de3 are known to do. */

const releases = new Releases(["5b9d9de3"]);
after(() => releases[Symbol.asyncDispose]());

const knownHarm = {
  "the breaker ejects a healthy server for a shared failure": [252, /breaker costs/],
  "a stopped optional service takes its caller down": [208, /served despite capacity/],
  "a server that fails fast attracts calls": [115, /served despite capacity/],
} as const;

for (const [name, [seed, harm]] of Object.entries(knownHarm)) {
  test(`the simulation finds in 5b9d9de3, and not today, that ${name}`, async () => {
    const search = async (release: "5b9d9de3" | "today") =>
      (await releases.start(release, "incidents")).request({ seed });
    assert.match(JSON.stringify(await search("5b9d9de3")), harm);
    assert.deepEqual(await search("today"), []);
  });
}
