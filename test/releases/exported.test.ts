import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { run } from "../../tooling/run.ts";
import { type Fixture, fixturesOf } from "./fixtures.ts";
import {
  exportedApi,
  type ExportedFiles,
  type ExportedFormat,
  markedApi,
  numberedApi,
  pipedApi,
  prefixedApi,
} from "./formats/exported-files.ts";
import { patches } from "./programs/marked-api.ts";
import { Releases } from "./releases.ts";
import { peer, type Release, releasesSince } from "./sources.ts";

/* Snapshots and `.proto` files that an earlier release exported stay valid after an upgrade. */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());
const project = releases.folder("today");

/** Returns a function that runs `pipit export` or `pipit check` of a release on a contract and a file. */
function commandFor(contract: string) {
  return (release: Release, [command, ...args]: readonly [string, ...string[]], env: Record<string, string> = {}) =>
    run("node", [releases.command(release), command, contract, ...args], { cwd: releases.folder(release), env });
}

async function succeeds(running: ReturnType<typeof run>): Promise<void> {
  const { ok, output } = await running;
  assert.ok(ok, output);
}

function git(...args: readonly string[]): Promise<void> {
  const settings = ["-c", "user.name=Test", "-c", "user.email=test@example.com", "-c", "commit.gpgsign=false"];
  return succeeds(run("git", [...settings, ...args], { cwd: project }));
}

/** Writes files to today's project, and commits them. */
async function commit(files: Readonly<Record<string, string>>): Promise<void> {
  for (const [name, text] of Object.entries(files)) writeFileSync(join(project, name), text);
  await git("init");
  await git("add", ...Object.keys(files));
  await git("commit", "--no-verify", "--allow-empty", "--message", "Publish");
}

/**
 * Serves a `.proto` that a release exported in two processes of a program, and returns what each gets from the other.
 * One is today's. The other is of that release if its processes meet today's, and otherwise today's too.
 */
async function callEachOther(release: Release, program: string, proto: string): Promise<unknown[]> {
  const other = await releases.start(release === peer ? peer : "today", program, proto);
  const today = await releases.start("today", program, proto);
  const [otherAddress, todayAddress] = [String(other.last), String(today.last)];
  const replies = [await other.ask(todayAddress), await today.ask(otherAddress)];
  await Promise.all([other.kill(), today.kill()]);
  return replies;
}

/** Tests that today's commands accept the files that releases exported for a contract of `programs`. */
function testExportedFiles({ name, protoFlags }: ExportedFormat, { writers, data }: Fixture<ExportedFiles>) {
  const release = writers.at(-1) as Release;
  const pipit = commandFor(`${name}.js`);
  const [snapshot, proto] = [`${name}-${release}.json`, `${name}-${release}.proto`];
  const original = join(project, `original-${proto}`);
  const anew = join(project, `new-${proto}`);

  before(async () => {
    writeFileSync(original, data.proto);
    await commit({ [snapshot]: data.snapshot, [proto]: data.proto });
  });

  test("pass today's check, also as the deployed revision", async () => {
    for (const file of [snapshot, proto]) await succeeds(pipit("today", ["check", file, "--against", "HEAD"]));
  });

  test("today's export leaves the earlier .proto unchanged, and a new one differs only in presence", async () => {
    for (const file of [proto, anew]) await succeeds(pipit("today", ["export", file, ...protoFlags]));
    const text = readFileSync(original, "utf8");
    assert.equal(readFileSync(join(project, proto), "utf8"), text);
    assert.equal(readFileSync(anew, "utf8").replaceAll("optional ", ""), text.replaceAll("optional ", ""));
  });

  test("today's new snapshot has no changes since the earlier one", async () => {
    await succeeds(pipit("today", ["export", snapshot]));
    await succeeds(pipit("today", ["check", snapshot, "--against", "HEAD"]));
  });

  if (release === peer) {
    test(`the check of ${peer} accepts today's new files, and its export leaves the .proto unchanged`, async () => {
      const text = readFileSync(anew, "utf8");
      for (const file of [anew, join(project, snapshot)]) await succeeds(pipit(peer, ["check", file]));
      await succeeds(pipit(peer, ["export", anew, ...protoFlags]));
      assert.equal(readFileSync(anew, "utf8"), text);
    });
  }

  return { release, pipit, snapshot, proto, original, anew };
}

for (const fixture of fixturesOf(exportedApi)) {
  describe(`the files that ${fixture.title} exported`, () => {
    const { release, pipit, snapshot, original, anew } = testExportedFiles(exportedApi, fixture);

    test("today's check finds a change that breaks the clients of the snapshot", async () => {
      const change = { MAX_NAME: "20" };
      await succeeds(pipit("today", ["export", snapshot], change));
      const { ok, output } = await pipit("today", ["check", snapshot, "--against", "HEAD"], change);
      assert.match(output, /breaking: request\.name of earlier\.Catalog\/find and .*maxLength 20/u);
      assert.equal(ok, false);
    });

    test("processes call each other over gRPC with the .proto", async () => {
      const product = {
        id: String(-(2n ** 60n)),
        views: String(2n ** 63n),
        name: "Tee 🐦",
        price: 0,
        isNew: false,
        status: "sold_out",
        addedAt: "2030-01-31T00:00:00.000Z",
        image: [1, 2],
        stock: { berlin: 0 },
        sizes: [{ label: "" }],
        query: { name: "Tee 🐦", limit: 20, sort: "Price", note: null, tags: ["green"] },
      };
      for (const file of release === peer ? [original, anew] : [original]) {
        assert.deepEqual(await callEachOther(release, "exported", file), [product, product]);
      }
    });
  });
}

for (const fixture of fixturesOf(markedApi)) {
  describe(`the files with marks that ${fixture.title} exported`, () => {
    const { release, original, anew } = testExportedFiles(markedApi, fixture);

    test("the .proto has every kind of mark", () => {
      assert.deepEqual(
        new Set(readFileSync(original, "utf8").match(/Pipit: .*/gu)),
        new Set([
          "Pipit: absent means null.",
          "Pipit: stands for its only field, if any.",
          "Pipit: the key is spelled like the field.",
        ]),
      );
    });

    test("processes keep null, absent and empty values apart over gRPC", async () => {
      const expected = { requests: patches, replies: patches, titles: [null, [], ["", "Tee 🐦"]], reset: "undefined" };
      for (const file of release === peer ? [original, anew] : [original]) {
        assert.deepEqual(await callEachOther(release, "marked", file), [expected, expected]);
      }
    });
  });
}

for (const fixture of fixturesOf(prefixedApi)) {
  describe(`the files that ${fixture.title} exported with --service-prefix`, () => {
    const { release, pipit, proto, original } = testExportedFiles(prefixedApi, fixture);

    test("the .proto names requests and responses after their service", () => {
      assert.deepEqual(readFileSync(original, "utf8").match(/rpc .*\)/gu), [
        "rpc List(OrdersListRequest) returns (OrdersListResponse)",
        "rpc Order(.earlier.Order) returns (OrdersOrderResponse)",
        "rpc List(WebhooksListRequest) returns (WebhooksListResponse)",
      ]);
    });

    test("today's export renames nothing if the flag is forgotten", async () => {
      await succeeds(pipit("today", ["export", proto]));
      assert.equal(readFileSync(join(project, proto), "utf8"), readFileSync(original, "utf8"));
    });

    test("processes call each service over gRPC with the .proto", async () => {
      const replies = [{ orders: [{ item: "Tee 🐦", count: 2 }] }, { total: 6 }, { urls: ["/hooks/paid"] }];
      assert.deepEqual(await callEachOther(release, "prefixed", original), [replies, replies]);
    });
  });
}

const numbered = commandFor("numbered-api.js");

/** Commits a snapshot, and returns the arguments that check against it. */
async function publish(snapshot: string) {
  await commit({ "published.json": snapshot });
  return ["check", join(project, "published.json"), "--against", "HEAD"] as const;
}

async function todaysSnapshot(pipit: ReturnType<typeof commandFor>, file: string): Promise<string> {
  await succeeds(pipit("today", ["export", file]));
  return readFileSync(join(project, file), "utf8");
}

for (const { writers, title, data } of fixturesOf(numberedApi)) {
  test(`today's check reads the snapshot of numeric enums that ${title} exported`, async () => {
    const check = await publish(data.snapshot);
    await succeeds(numbered("today", check));
    // Older snapshots lack the members' names.
    if (!writers.some((writer) => releasesSince("1.9").includes(writer))) return;
    assert.match(data.snapshot, /"numericEnums"/u);
    const { ok, output } = await numbered("today", check, { RENUMBERED: "1" });
    assert.match(output, /breaking: earlier\.Orders\/find reply\.state: the number of "Paid" changed/u);
    assert.equal(ok, false);
  });
}

test(`the check of ${peer} accepts today's snapshot of numeric enums`, async () => {
  await succeeds(numbered(peer, await publish(await todaysSnapshot(numbered, "numbered.json"))));
});

const piped = commandFor("piped-api.js");

async function assertFindsLowerMaximum(check: Awaited<ReturnType<typeof publish>>): Promise<void> {
  const { ok, output } = await piped("today", check, { MAX_PAGE: "5" });
  assert.match(output, /breaking: earlier\.Search\/find request\.page\(pipe 1\): server requires maximum 5/u);
  assert.equal(ok, false);
}

for (const { writers, title, data } of fixturesOf(pipedApi)) {
  test(`the snapshot of pipes that ${title} exported has no false change, also after today's export`, async () => {
    const hasInnerSchemas = !writers.includes("1.10");
    assert.equal(data.snapshot.includes('"innerSchemas"'), hasInnerSchemas);
    const check = await publish(data.snapshot);
    await succeeds(piped("today", check));
    if (hasInnerSchemas) await assertFindsLowerMaximum(check);
    assert.match(await todaysSnapshot(piped, "published.json"), /"innerSchemas"/u);
    await succeeds(piped("today", check));
  });
}

test(`the checks of ${peer} and of today accept today's snapshot of pipes`, async () => {
  const check = await publish(await todaysSnapshot(piped, "piped.json"));
  for (const release of [peer, "today"] as const) await succeeds(piped(release, check));
  await assertFindsLowerMaximum(check);
});
