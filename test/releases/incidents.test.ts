import assert from "node:assert/strict";
import { after, test } from "node:test";
import { Releases } from "./releases.ts";

/* The search for harm is able to find it: it finds what the safeguards of earlier releases are known to do. */

const releases = new Releases(["1.1", "1.2"]);
after(() => releases[Symbol.asyncDispose]());

const knownHarm = {
  "the breaker ejects a healthy server for a shared failure": ["1.1", 252, /breaker costs/],
  "a stopped optional service takes its caller down": ["1.1", 208, /served despite capacity/],
  "a server that fails fast attracts calls": ["1.1", 115, /served despite capacity/],
  "the first server back from an outage gets all calls": ["1.2", 1_003, /unused 20 s after the outage/],
} as const;

for (const [name, [earlier, seed, harm]] of Object.entries(knownHarm)) {
  test(`the simulation finds in ${earlier}, and not today, that ${name}`, async () => {
    const search = async (release: typeof earlier | "today") =>
      (await releases.start(release, "incidents")).request({ seed });
    assert.match(JSON.stringify(await search(earlier)), harm);
    assert.deepEqual(await search("today"), []);
  });
}
