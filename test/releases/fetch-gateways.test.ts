import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { AlbumCommand } from "./programs/album.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairs, peer, type Release } from "./sources.ts";

/* A gateway that forwards over fetch works between callers and backends of another release. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());
const programs = new Map<Release, RunningProgram>();
for (const release of [peer, "today"] as const) programs.set(release, await releases.start(release, "album"));

async function send(release: Release, command: AlbumCommand): Promise<unknown> {
  return programs.get(release)?.request(command);
}

for (const [first, second] of pairs) {
  test(`an upload to a backend of ${first} runs once per user, through gateways of ${second} and ${first}`, async () => {
    const backend = String(await send(first, { role: "backend" }));
    for (const gateway of [second, first]) {
      const url = String(await send(gateway, { role: "gateway", url: backend }));
      for (const caller of [first, second]) {
        const replies = await send(caller, { role: "uploader", url });
        const expected = ["run 1: Grüße.png, image/png, 🐦", "run 2: Grüße.png, image/png, 🐦"];
        assert.deepEqual({ gateway, caller, replies }, { gateway, caller, replies: expected });
      }
    }
  });

  test(`a subscription of ${first} outlasts a restart behind a gateway of ${second}`, {
    timeout: 120_000,
  }, async () => {
    const backend = String(await send(first, { role: "backend" }));
    const url = String(await send(second, { role: "gateway", url: backend }));
    assert.deepEqual(await send(first, { role: "subscriber", url }), [1, 2]);
  });
}
