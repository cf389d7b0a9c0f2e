import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { FilesCommand } from "./programs/files.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { pairs, peer, type Release } from "./sources.ts";

/* Processes of the peer release and of today send each other files. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());
const programs = new Map<Release, RunningProgram>();
for (const release of [peer, "today"] as const) programs.set(release, await releases.start(release, "files"));

async function send(release: Release, command: FilesCommand): Promise<string> {
  return String(await programs.get(release)?.request(command));
}

const firstRun = "run 1: Grüße.png, image/png, 🐦";

for (const [caller, backend] of pairs) {
  test(`a backend of ${backend} takes a file of ${caller} over each protocol, and the call runs once`, async () => {
    const target = await send(backend, { role: "backend" });
    for (const over of ["tcp", "http", "fetch"] as const) {
      assert.equal(await send(caller, { role: "caller", target, over }), firstRun);
    }
    assert.equal(await send(backend, { role: "caller", target, over: "fetch" }), firstRun);
  });
}

test(`a page of ${peer} uploads through today's gateways, and its call runs once`, async () => {
  for (const release of ["today", peer] as const) {
    const backend = await send(release, { role: "backend" });
    for (const over of ["tcp", "http"] as const) {
      const target = await send("today", { role: "gateway", target: backend, over });
      assert.equal(await send(peer, { role: "caller", target, over: "fetch" }), firstRun);
    }
  }
});

test(`a stored value with a file's tag decodes as in ${peer}`, async () => {
  const hex = "d81b846446696c6565612e7478746a746578742f706c61696e43746561";
  for (const release of [peer, "today"] as const)
    assert.equal(await send(release, { role: "reader", hex }), `Tagged,${hex}`);
});
