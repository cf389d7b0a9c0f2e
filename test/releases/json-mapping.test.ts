import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { Ports } from "./programs/web-server.ts";
import { Releases } from "./releases.ts";
import { type Release, releasesSince } from "./sources.ts";

/* Other programs store the JSON that Pipit sends. Today writes the JSON of each release, and reads it. */

const earlier = releasesSince("1.0");
const releases = new Releases(earlier);
after(() => releases[Symbol.asyncDispose]());

const day = "2030-01-31T12:00:00.000Z";

/** What curl sends to each method, and the status of the response. */
const requests: readonly (readonly [method: string, status: number, body: unknown])[] = [
  [
    "echo",
    200,
    {
      id: 42,
      item: "tea",
      prices: [1.5, "NaN"],
      state: "open",
      placedAt: "2030-01-31T13:00:00+01:00",
      photo: "_-8",
      coupon: null,
      tags: ["gift"],
      shelves: [[9, "top"]],
      payment: { type: "card", value: "1234" },
      unknown: true,
    },
  ],
  ["signUp", 200, { name: "Åda", day, visits: "9007199254740993" }],
  ["untyped", 200, { day, nested: [{ $type: "Date", value: day }], json: 1, meta: { values: ["bigint"] } }],
  ["refuse", 400, ""],
];

/** Starts a server of a release, and returns a function that posts JSON to it, and gives the status and the body. */
async function serve(release: Release) {
  const ports = (await releases.start(release, "web-server", release === "today" ? "" : "no waivers")).last as Ports;
  return async (method: string, body: string): Promise<readonly [number, string]> => {
    const init = { method: "POST", headers: { "content-type": "application/json" }, body };
    const response = await fetch(`http://127.0.0.1:${ports.http}/earlier.Web/${method}`, init);
    return [response.status, await response.text()];
  };
}

const postToday = await serve("today");

for (const release of earlier) {
  test(`today writes the JSON that ${release} wrote, and reads it`, async () => {
    const post = await serve(release);
    for (const [method, status, body] of requests) {
      const written = await post(method, JSON.stringify(body));
      assert.equal(written[0], status, written[1]);
      assert.deepEqual(await postToday(method, JSON.stringify(body)), written);
      const isEchoed = method === "echo" || method === "untyped";
      if (isEchoed) assert.deepEqual(await postToday(method, written[1]), written);
    }
  });
}
