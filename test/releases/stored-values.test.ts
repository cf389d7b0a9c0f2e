import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { decompress, fixturesOf } from "./fixtures.ts";
import {
  byType,
  codecValues,
  frames,
  hessianValues,
  migratedValues,
  precompiledModules,
  type CodecProgram,
  versionedValues,
} from "./formats/codec.ts";
import type { StoredFrames } from "./programs/framed.ts";
import type { Stored } from "./programs/stored.ts";
import type { StoredOrders } from "./programs/versioned.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { peer, releasesSince } from "./sources.ts";

/*
 * Today's codecs read the values, frames and compiled modules that each release has stored. They also write the same
 * bytes, so the peer release reads those after a rollback.
 */

const releases = new Releases([peer]);
after(() => releases[Symbol.asyncDispose]());

const readers = new Map<CodecProgram, { readonly reader: RunningProgram; readonly own: unknown }>();

/** Today's program, and what it stores. It has no state, so tests share it. */
async function todays(name: CodecProgram) {
  const running = readers.get(name);
  if (running !== undefined) return running;
  const reader = await releases.start("today", name);
  const started = { reader, own: reader.last };
  readers.set(name, started);
  return started;
}

for (const { title, data } of fixturesOf(codecValues)) {
  test(`today reads the values of each type that ${title} stored in codec format 1`, async () => {
    const { reader, own } = await todays("stored");
    assert.deepEqual(await reader.request(Object.values(data)), []);
    assert.deepEqual(byType(own as Stored[]), data);
  });
}

for (const { title, data } of fixturesOf(precompiledModules)) {
  test(`today loads the modules that compileToSource of ${title} wrote`, async () => {
    assert.deepEqual(await (await todays("precompiled")).reader.request(data), []);
  });
}

const lines = [{ item: "Tee 🐦", count: 2 }];
const orders = {
  upgraded: { id: 1, buyer: "Åda", state: "paid", lines, currency: "EUR" },
  current: { id: 2, buyer: "Bob", state: "sent", lines, currency: "EUR", note: "Fragile" },
  unlisted: "incompatible",
  omitted: { isPublic: false },
  computed: { id: 3, tags: ["new"] },
  renamed: { phone: "old" },
  during: { tel: "old", phone: "new" },
};

test(`${peer} reads the values that today stores with versioned, and a changed default leaves them alone`, async () => {
  const own = (await todays("versioned")).own as StoredOrders;
  const reader = await releases.start(peer, "versioned");
  assert.deepEqual(await reader.request(own), { ...orders, stamped: { pid: own.pid }, changed: { isPublic: false } });
});

for (const { writers, title, data: written } of fixturesOf(versionedValues)) {
  test(`today reads with migrated the values that ${title} stored with versioned`, async () => {
    const today = await todays("versioned");
    const own = today.own as StoredOrders;
    assert.deepEqual([own.omitted, own.given, own.during], [written.given, written.given, written.during]);
    const { stamped, ...values } = (await today.reader.request(written)) as Record<string, unknown>;
    // 1.2 did not store a computed default.
    if (writers.some((writer) => writer !== "1.2")) {
      assert.equal(own.computed, written.computed);
      assert.deepEqual(stamped, { pid: written.pid });
    }
    // Releases before 2.0 did not store a constant default, so their records follow a changed one.
    const storesDefaults = writers.some((writer) => releasesSince("2.0").includes(writer));
    assert.deepEqual(values, { ...orders, changed: { isPublic: !storesDefaults } });
  });
}

for (const { title, data } of fixturesOf(migratedValues)) {
  test(`today converts the values that ${title} stored with migrated`, async () => {
    const { reader, own } = await todays("migrated");
    assert.deepEqual(await reader.request(data.contacts), {
      upgraded: [
        { name: { given: "Åda", family: "Byron" }, phones: ["1"], language: "en" },
        { name: { given: "Bob", family: "🐦" }, phones: ["2", "3"], language: "en" },
        { name: { given: "Cy", family: "" }, phones: [], language: "de" },
      ],
      rolledBack: [{ name: "Åda Byron", tel: "1" }, { name: "Bob 🐦", tel: "2" }, "incompatible"],
    });
    assert.deepEqual(own, data.contacts);
  });
}

for (const { title, data } of fixturesOf(frames)) {
  test(`today reads the file of frames that ${title} wrote`, async () => {
    const { reader, own } = await todays("framed");
    const [file, bytes] = [join(releases.folder("today"), "earlier-frames.bin"), decompress(data.file)];
    writeFileSync(file, bytes);
    assert.deepEqual(await reader.request({ file }), [true, true, true, true, true, true]);
    assert.equal((own as StoredFrames).hash, createHash("sha256").update(bytes).digest("hex"));
  });
}

const defaults = { limit: 10, tags: ["new"], max: "Infinity", note: "" };
const plan = { ...defaults, owners: { zeta: "Zoe", mid: "Max" }, steps: ["pay", "pack"] };

for (const { title, data } of fixturesOf(hessianValues)) {
  test(`today reads the Hessian records with defaults that ${title} stored`, async () => {
    assert.deepEqual(await (await todays("hessian-values")).reader.request(data), [plan, plan]);
  });
}

test(`${peer} reads today's Hessian records with defaults`, async () => {
  const reader = await releases.start(peer, "hessian-values");
  assert.deepEqual(await reader.request((await todays("hessian-values")).own as object), [plan, plan]);
});
