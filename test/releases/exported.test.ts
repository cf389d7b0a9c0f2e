import assert from "node:assert/strict";
import { cpSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before, describe, test } from "node:test";
import { run } from "../../tooling/run.ts";
import { patches } from "./programs/marked-api.ts";
import { Releases } from "./releases.ts";
import { peersSince, type Release, releasesSince } from "./sources.ts";

/* Snapshots and `.proto` files that an earlier release exported stay valid after an upgrade. */

const earlier = releasesSince("1.3");
const releases = new Releases(earlier);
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

/**
 * Exports a contract of `programs` with a release, and tests that today's commands accept the files.
 *
 * @param protoFlags the flags of each export to a `.proto` file
 */
function testExportedFiles(release: Release, contract: string, protoFlags: readonly string[] = []) {
  const pipit = commandFor(`${contract}.js`);
  const [snapshot, proto] = [`${contract}-${release}.json`, `${contract}-${release}.proto`];
  const original = join(releases.folder(release), proto);

  before(async () => {
    for (const file of [snapshot, proto]) {
      await succeeds(pipit(release, ["export", file, ...(file === proto ? protoFlags : [])]));
      cpSync(join(releases.folder(release), file), join(project, file));
    }
    await git("init");
    await git("add", snapshot, proto);
    await git("commit", "--no-verify", "--message", release);
  });

  test("pass today's check, also as the deployed revision", async () => {
    for (const file of [snapshot, proto]) await succeeds(pipit("today", ["check", file, "--against", "HEAD"]));
  });

  test("today's export writes the same .proto, over the earlier file and anew", async () => {
    for (const file of [proto, `new-${proto}`]) {
      await succeeds(pipit("today", ["export", file, ...protoFlags]));
      assert.equal(readFileSync(join(project, file), "utf8"), readFileSync(original, "utf8"));
    }
  });

  return { pipit, snapshot, proto, original };
}

for (const release of earlier) {
  describe(`the files that ${release} exported`, () => {
    const { pipit, snapshot, original } = testExportedFiles(release, "exported-api");

    test("today's check finds a change that breaks the clients of the snapshot", async () => {
      const change = { MAX_NAME: "20" };
      await succeeds(pipit("today", ["export", snapshot], change));
      const { ok, output } = await pipit("today", ["check", snapshot, "--against", "HEAD"], change);
      assert.match(output, /breaking: earlier\.Catalog\/find request\.name: .*maxLength 20/u);
      assert.equal(ok, false);
    });

    test("processes of both releases call each other over gRPC with the .proto", async () => {
      const old = await releases.start(release, "exported", original);
      const today = await releases.start("today", "exported", original);
      const [oldAddress, todayAddress] = [String(old.last), String(today.last)];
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
      assert.deepEqual([await old.ask(todayAddress), await today.ask(oldAddress)], [product, product]);
    });
  });
}

for (const release of releasesSince("1.4")) {
  describe(`the files with marks that ${release} exported`, () => {
    const { original } = testExportedFiles(release, "marked-api");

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

    test("processes of both releases keep null, absent and empty values apart over gRPC", async () => {
      const old = await releases.start(release, "marked", original);
      const today = await releases.start("today", "marked", original);
      const [oldAddress, todayAddress] = [String(old.last), String(today.last)];
      const expected = { requests: patches, replies: patches, titles: [null, [], ["", "Tee 🐦"]], reset: "undefined" };
      assert.deepEqual([await old.ask(todayAddress), await today.ask(oldAddress)], [expected, expected]);
    });
  });
}

for (const release of releasesSince("1.5")) {
  describe(`the files that ${release} exported with --service-prefix`, () => {
    const { pipit, proto, original } = testExportedFiles(release, "prefixed-api", ["--service-prefix"]);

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

    test("processes of both releases call each service over gRPC with the .proto", async () => {
      const old = await releases.start(release, "prefixed", original);
      const today = await releases.start("today", "prefixed", original);
      const [oldAddress, todayAddress] = [String(old.last), String(today.last)];
      const replies = [{ orders: [{ item: "Tee 🐦", count: 2 }] }, { total: 6 }, { urls: ["/hooks/paid"] }];
      assert.deepEqual([await old.ask(todayAddress), await today.ask(oldAddress)], [replies, replies]);
    });
  });
}

for (const release of peersSince("1.3")) {
  test(`${release} and today accept each other's snapshots of numeric enums`, async () => {
    const pipit = commandFor("numbered-api.js");
    const snapshot = join(project, `numbered-api-${release}.json`);
    const check = ["check", snapshot, "--against", "HEAD"] as const;
    async function publish(exporter: Release): Promise<void> {
      await succeeds(pipit(exporter, ["export", snapshot]));
      await git("add", snapshot);
      await git("commit", "--no-verify", "--allow-empty", "--message", exporter);
    }
    await git("init");
    await publish(release);
    await succeeds(pipit("today", [...check, "--strict"]));
    await publish("today");
    await succeeds(pipit(release, check));
    const { ok, output } = await pipit("today", [...check, "--strict"], { RENUMBERED: "1" });
    assert.match(output, /breaking: earlier\.Orders\/find reply\.state: the number of "Paid" changed/u);
    assert.equal(ok, false);
  });
}
