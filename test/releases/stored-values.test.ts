import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { StoredFrames } from "./programs/framed.ts";
import type { StoredOrders } from "./programs/versioned.ts";
import { Releases, type RunningProgram } from "./releases.ts";
import { earlierReleases, peer, type Release, releasesSince } from "./sources.ts";

/*
 * Today's codecs read the values, frames and compiled modules that each release has stored. They also write the same
 * bytes, apart from stored defaults, so 1.10 reads those after a rollback.
 */

const releases = new Releases(earlierReleases);
after(() => releases[Symbol.asyncDispose]());

/** Each prints what it stores, and then reads what it is sent. */
type Program = "stored" | "precompiled" | "versioned" | "migrated" | "framed" | "hessian-values";

async function storedBy<Stored = object>(release: Release, name: Program): Promise<Stored> {
  const program = await releases.start(release, name);
  await program.kill();
  return program.last as Stored;
}

const readers = new Map<Program, { readonly reader: RunningProgram; readonly own: unknown }>();

/** Today's program, and what it stores. It has no state, so tests share it. */
async function todays(name: Program) {
  const running = readers.get(name);
  if (running !== undefined) return running;
  const reader = await releases.start("today", name);
  const started = { reader, own: reader.last };
  readers.set(name, started);
  return started;
}

for (const writer of earlierReleases) {
  test(`today reads the values of each type that ${writer} stored in codec format 1`, async () => {
    const [stored, { reader, own }] = [await storedBy(writer, "stored"), await todays("stored")];
    assert.deepEqual(await reader.request(stored), []);
    assert.deepEqual(own, stored);
  });
}

// `precompiled` refuses an older module, and says to build it again.
for (const writer of releasesSince("1.1")) {
  test(`today loads the modules that compileToSource of ${writer} wrote`, async () => {
    const [modules, { reader }] = [await storedBy(writer, "precompiled"), await todays("precompiled")];
    assert.deepEqual(await reader.request(modules), []);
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

for (const writer of releasesSince("1.2")) {
  test(`today reads with migrated the values that ${writer} stored with versioned`, async () => {
    const written = await storedBy<StoredOrders>(writer, "versioned");
    const today = await todays("versioned");
    const own = today.own as StoredOrders;
    assert.deepEqual([own.omitted, own.given, own.during], [written.given, written.given, written.during]);
    const { stamped, ...values } = (await today.reader.request(written)) as Record<string, unknown>;
    // 1.2 does not store a computed default.
    if (writer !== "1.2") {
      assert.equal(own.computed, written.computed);
      assert.deepEqual(stamped, { pid: written.pid });
    }
    // These releases did not store a constant default, so their records follow it.
    assert.deepEqual(values, { ...orders, changed: { isPublic: true } });
  });
}

for (const writer of releasesSince("1.4")) {
  test(`today converts the values that ${writer} stored with migrated`, async () => {
    const [stored, { reader, own }] = [await storedBy(writer, "migrated"), await todays("migrated")];
    assert.deepEqual(await reader.request(stored), {
      upgraded: [
        { name: { given: "Åda", family: "Byron" }, phones: ["1"], language: "en" },
        { name: { given: "Bob", family: "🐦" }, phones: ["2", "3"], language: "en" },
        { name: { given: "Cy", family: "" }, phones: [], language: "de" },
      ],
      rolledBack: [{ name: "Åda Byron", tel: "1" }, { name: "Bob 🐦", tel: "2" }, "incompatible"],
    });
    assert.deepEqual(own, stored);
  });
}

for (const writer of releasesSince("1.7")) {
  test(`today reads the file of frames that ${writer} wrote`, async () => {
    const [stored, { reader, own }] = [await storedBy<StoredFrames>(writer, "framed"), await todays("framed")];
    assert.deepEqual(await reader.request(stored), [true, true, true, true, true, true]);
    assert.equal((own as StoredFrames).hash, stored.hash);
  });
}

test(`today and ${peer} read each other's Hessian records with defaults`, async () => {
  const [earlier, { reader, own }] = [await releases.start(peer, "hessian-values"), await todays("hessian-values")];
  const stored = earlier.last as object;
  const defaults = { limit: 10, tags: ["new"], max: "Infinity", note: "" };
  const plan = { ...defaults, owners: { zeta: "Zoe", mid: "Max" }, steps: ["pay", "pack"] };
  assert.deepEqual(await reader.request(stored), [plan, plan]);
  assert.deepEqual(await earlier.request(own as object), [plan, plan]);
});
