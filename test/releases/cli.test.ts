import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import { fileURLToPath } from "node:url";
import { run } from "../../tooling/run.ts";
import type { Addresses } from "./cli-server.ts";
import { Releases } from "./releases.ts";
import { peer, type Release } from "./sources.ts";

/* The commands of the peer release work with today's servers, and today's commands with its servers. */

const programs = ["cli-server.ts", "cli-contracts.ts"].map((name) => fileURLToPath(new URL(name, import.meta.url)));
const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());

const day = '{"day":"2030-01-31T12:00:00Z"}';

/** Runs the command of a release, which must succeed, and returns what it prints. */
async function pipit(release: Release, ...args: readonly string[]): Promise<string> {
  const command = [releases.command(release), ...args, "--timeout-ms", "60000"];
  const { ok, output } = await run("node", command, { cwd: releases.folder(release) });
  assert.ok(ok, output);
  return output.trim();
}

async function serve(release: Release): Promise<Addresses> {
  await releases.add(release, programs);
  return (await releases.start(release, "cli-server")).last as Addresses;
}

/** Asserts that a release's commands read a server's contracts by reflection, and call its methods. */
async function assertCalls(release: Release, address: string): Promise<void> {
  const template = await pipit(release, "template", address, "Calendar/ofCodec");
  assert.equal(await pipit(release, "call", address, "Calendar/ofCodec", template), '"1970"');
  assert.equal(await pipit(release, "call", address, "Calendar/ofZod", '{"name":"Ada"}'), '"Hello, Ada"');
  assert.match(await pipit(release, "health", address), /"status":"serving"/);
}

let today: Addresses;
let old: Addresses;
before(async () => {
  [today, old] = [await serve("today"), await serve(peer)];
});

test(`every command and option of ${peer} is still there`, async () => {
  const helpOf = async (release: Release) => (await run("node", [releases.command(release), "help"])).output;
  const [earlierHelp, help] = [await helpOf(peer), await helpOf("today")];
  const words = earlierHelp.match(/--[a-z\d-]+|(?<=^ {2})[a-z]+/gmu) ?? [];
  assert.ok(words.length > 15, earlierHelp);
  const missing = words.filter((word) => !new RegExp(`(^| )${word}\\b`, "mu").test(help));
  assert.deepEqual(missing, []);
});

test(`the commands of ${peer} call today's server, also over HTTP`, async () => {
  for (const address of [today.native, today.http]) await assertCalls(peer, address);
});

test(`today's commands call a server of ${peer}, also over HTTP`, async () => {
  for (const address of [old.native, old.http]) await assertCalls("today", address);
});

test(`each command of ${peer} prints for today's server what it prints for its own`, async () => {
  for (const command of ["describe", "openapi"]) {
    assert.equal(await pipit(peer, command, today.native), await pipit(peer, command, old.native));
  }
});

test(`today's describe and openapi show the methods of a server of ${peer}`, async () => {
  assert.match(await pipit("today", "describe", old.native), /ofCodec: unary\(struct.*ofZod: unary\(\)/s);
  assert.match(await pipit("today", "openapi", old.http), /"\/test\.Calendar\/ofZod"/);
});

test(`today's template shows a validator's date for a server of ${peer}, and call sends one`, async () => {
  assert.match(await pipit("today", "template", old.native, "Calendar/ofZodDate"), /"day"/);
  for (const address of [old.native, old.http]) {
    const args = [address, "Calendar/ofZodDate", day, "--contract", "cli-contracts.js"];
    assert.equal(await pipit("today", "call", ...args), '"2030"');
  }
});
