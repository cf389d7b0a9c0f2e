import assert from "node:assert/strict";
import { after, test } from "node:test";
import { fixturesOf } from "./fixtures.ts";
import { jsonMapping, requests, serve } from "./formats/json-mapping.ts";
import { Releases } from "./releases.ts";

/* Other programs store the JSON that Pipit sends. Today writes the JSON of each release, and reads it. */

const releases = new Releases([]);
after(() => releases[Symbol.asyncDispose]());

const post = await serve(releases, "today");

for (const { title, data } of fixturesOf(jsonMapping)) {
  test(`today writes the JSON that ${title} wrote, and reads it`, async () => {
    for (const [method, status, body] of requests) {
      const written = data[method];
      assert.ok(written?.[0] === status, written?.[1]);
      assert.deepEqual(await post(method, JSON.stringify(body)), written);
      const isEchoed = method === "echo" || method === "untyped";
      if (isEchoed) assert.deepEqual(await post(method, written[1]), written);
    }
  });
}
