import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { FilesCommand } from "./programs/files.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { peer, type Release } from "./sources.ts";

/* The peer release takes files only in the form of a fetch client, which today's `http()` sends too. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());
const programs = new Map<Release, RunningProgram>();
for (const release of [peer, "today"] as const) programs.set(release, await releases.start(release, "files"));

async function send(release: Release, command: FilesCommand): Promise<string> {
  return String(await programs.get(release)?.request(command));
}

const firstRun = "run 1: Grüße.png, image/png, 🐦";

test(`a backend of ${peer} takes today's file over http(), and refuses it over the native protocol`, async () => {
  const target = await send(peer, { role: "backend" });
  assert.equal(await send("today", { role: "caller", target, over: "http" }), firstRun);
  assert.equal(await send(peer, { role: "caller", target, over: "fetch" }), firstRun);
  const other = await send(peer, { role: "backend" });
  assert.equal(await send("today", { role: "caller", target: other, over: "tcp" }), "invalid_argument");
});

test(`a page of ${peer} uploads through today's gateways, and its call runs once`, async () => {
  for (const [release, protocols] of [
    ["today", ["tcp", "http"]],
    [peer, ["http", "http"]],
  ] as const) {
    const backend = await send(release, { role: "backend" });
    for (const over of protocols) {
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
