import assert from "node:assert/strict";
import { after, before, describe, test } from "node:test";
import { fileURLToPath } from "node:url";
import { run } from "../../tooling/run.ts";
import type { Addresses } from "./cli-server.ts";
import { Releases } from "./releases.ts";
import { peersSince, type Release } from "./sources.ts";

/* The commands of earlier releases work with today's servers, and today's commands with their servers. */

const earlier = peersSince("1.4");
/** The releases whose reflection describes no validators. */
const withoutJsonSchemas: readonly string[] = ["1.4", "1.5"];
const programs = ["cli-server.ts", "cli-contracts.ts"].map((name) => fileURLToPath(new URL(name, import.meta.url)));
const releases = new Releases(earlier);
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
before(async () => {
  today = await serve("today");
});

for (const release of earlier) {
  describe(`with ${release}`, () => {
    let old: Addresses;
    before(async () => {
      old = await serve(release);
    });

    test("its commands call today's server", () => assertCalls(release, today.native));

    test("today's commands call its server, also over HTTP", async () => {
      for (const address of [old.native, old.http]) await assertCalls("today", address);
    });

    test("each command prints for today's server what it prints for its own", async () => {
      for (const command of ["describe", "openapi"]) {
        assert.equal(await pipit(release, command, today.native), await pipit(release, command, old.native));
      }
    });

    test("today's describe and openapi show its server's methods", async () => {
      assert.match(await pipit("today", "describe", old.native), /ofCodec: unary\(struct.*ofZod: unary\(\)/s);
      assert.match(await pipit("today", "openapi", old.http), /"\/test\.Calendar\/ofZod"/);
    });

    test("today's template names --contract if the server describes no validators, and call then sends a date", async () => {
      const template = await pipit("today", "template", old.native, "Calendar/ofZodDate");
      assert.match(template, withoutJsonSchemas.includes(release) ? /pass --contract FILE/ : /"day"/);
      for (const address of [old.native, old.http]) {
        const args = [address, "Calendar/ofZodDate", day, "--contract", "cli-contracts.js"];
        assert.equal(await pipit("today", "call", ...args), '"2030"');
      }
    });
  });
}
