import assert from "node:assert/strict";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { openDatabase } from "@pipit/nodes/sqlite";
import { between, seededRandom } from "pipit/testing";
import { sampleSize } from "../../../tooling/sample.ts";
import { Batch } from "./contracts.ts";
import { bucketCount, isSound, maxLength, Table } from "./table.ts";

const names = ["a", "b", "c"] as const;
const buckets = Array.from({ length: bucketCount }, (_, bucket) => bucket);

function digestOf(table: Table): string {
  return buckets.map((bucket) => table.digest(bucket)).join();
}

/** Passes on the next changes from one table to another. Returns false if there are none. */
function pass(from: Table, name: string, to: Table): boolean {
  const batch = from.changes(to.progress(name));
  if (batch !== undefined) to.merge(batch.rows, { peer: name, next: batch.next });
  return batch !== undefined;
}

test("tables are equal after they got each other's writes, in any order and with wrong clocks", async () => {
  for (let seed = 1; seed <= sampleSize(8); seed++) {
    const random = seededRandom(seed);
    let nowMs = 1_000_000;
    const tables = await Promise.all(
      names.map((name, i) => Table.open(":memory:", name, () => nowMs + [0, -5000, 60_000][i]!)),
    );
    const any = (): number => between(random, 0, 2);
    for (let step = 0; step < 300; step++) {
      nowMs += between(random, 0, 3);
      const [i, j] = [any(), any()];
      const id = `row ${between(random, 0, 9)}`;
      if (between(random, 0, 2) > 0) tables[i]!.put(id, between(random, 0, 4) === 0 ? null : `${names[i]} ${step}`);
      else if (i !== j) pass(tables[i]!, names[i]!, tables[j]!);
    }
    for (let passed = true; passed;) {
      passed = false;
      for (const i of [0, 1, 2]) {
        for (const j of [0, 1, 2]) if (i !== j && pass(tables[i]!, names[i]!, tables[j]!)) passed = true;
      }
    }
    assert.equal(new Set(tables.map(digestOf)).size, 1, `seed ${seed}`);
  }
});

test("a write that has seen another one wins over it, even if its machine's clock is an hour behind", async () => {
  const early = await Table.open(":memory:", "early", () => 0);
  const late = await Table.open(":memory:", "late", () => 3_600_000);
  late.put("row", "first");
  pass(late, "late", early);
  early.put("row", "second");
  pass(early, "early", late);
  assert.equal(late.get("row")?.value, "second");
});

test("a damaged row does not spread, and only a sound one replaces it", async () => {
  const [a, b] = [await Table.open(":memory:", "a"), await Table.open(":memory:", "b")];
  a.put("row", "right");
  pass(a, "a", b);
  const row = b.get("row")!;
  const damaged = { ...row, value: "wrong", time: row.time + 1 };
  assert.ok(isSound(row) && !isSound(damaged));
  assert.deepEqual(a.merge([damaged]), []);
  assert.equal(a.get("row")?.value, "right");
});

test("whatever is changed by hand in a copy, the comparison with another one repairs it", async (t) => {
  const folder = mkdtempSync(join(tmpdir(), "store-"));
  t.after(() => rmSync(folder, { recursive: true }));
  const changes = {
    "a value": "UPDATE entry SET value = 'wrong' WHERE id = 'row 3'",
    "a deletion": "UPDATE entry SET value = NULL WHERE id = 'row 3'",
    "a checksum": "UPDATE entry SET sum = '' WHERE id = 'row 3'",
    "a time in the far future": `UPDATE entry SET time = ${Number.MAX_SAFE_INTEGER} WHERE id = 'row 3'`,
    "a bucket": "UPDATE entry SET bucket = (bucket + 1) % 256 WHERE id = 'row 3'",
    "a name": "UPDATE entry SET id = 'other' WHERE id = 'row 3'",
    "a row that is gone": "DELETE FROM entry WHERE id = 'row 3'",
  };
  for (const [what, sql] of Object.entries(changes)) {
    const path = join(folder, `${what}.db`);
    const a = await Table.open(":memory:", "a");
    let b = await Table.open(path, "b");
    for (let i = 0; i < 10; i++) a.put(`row ${i}`, "right");
    pass(a, "a", b);
    const file = await openDatabase(path, "");
    file.exec(sql);
    file.close();
    b.close();
    b = await Table.open(path, "b");
    assert.notEqual(b.get("row 3")?.value, "wrong", what);
    for (const bucket of buckets) if (a.digest(bucket) !== b.digest(bucket)) b.merge(a.bucket(bucket));
    assert.equal(digestOf(b), digestOf(a), what);
    assert.equal(b.get("row 3")?.value, "right", what);
    b.put("later", "right");
    assert.ok(b.get("later")!.time < Date.now() * 2000, what);
    b.close();
  }
});

test("two writes with the same time and node end with the same value everywhere", async () => {
  const tables = [await Table.open(":memory:", "a", () => 1), await Table.open(":memory:", "a", () => 1)] as const;
  tables[0].put("row", "before the file was lost");
  tables[1].put("row", "after it");
  pass(tables[0], "0", tables[1]);
  pass(tables[1], "1", tables[0]);
  assert.equal(digestOf(tables[0]), digestOf(tables[1]));
});

test("long rows come in several messages, each below Pipit's limit, and one that is too long is refused", async () => {
  const [a, b] = [await Table.open(":memory:", "a"), await Table.open(":memory:", "b")];
  const id = "€";
  a.put(id, "€".repeat(maxLength - 1));
  for (let i = 0; i < 20; i++) a.put(`row ${i}`, "€".repeat(200_000));
  assert.throws(() => a.put(id, "x".repeat(maxLength)), { code: "invalid_argument" });
  for (let next = a.changes(b.progress("a")); next !== undefined; next = a.changes(b.progress("a"))) {
    assert.ok(Batch.encode(next).length < 4 * 1024 * 1024);
    b.merge(next.rows, { peer: "a", next: next.next });
  }
  assert.equal(digestOf(b), digestOf(a));
});

test("any text comes to the other copies as it was written, or is refused", async () => {
  const [a, b] = [await Table.open(":memory:", "a"), await Table.open(":memory:", "b")];
  for (const text of ["", " ", "'; --", "\u{1f600}", "\ufeff", "1e3"]) {
    a.put(text, text);
    for (const bucket of buckets) b.merge(a.bucket(bucket));
    assert.equal(b.get(text)?.value, text);
  }
  for (const text of ["a\0b", "a\ud800b"]) {
    assert.throws(() => a.put(text, "value"), { code: "invalid_argument" });
    assert.throws(() => a.put("id", text), { code: "invalid_argument" });
  }
});

test("a reader of a file that was replaced by a new one gets all of it", async () => {
  const [old, reader] = [await Table.open(":memory:", "a"), await Table.open(":memory:", "b")];
  for (let i = 0; i < 10; i++) old.put(`row ${i}`, "old");
  pass(old, "a", reader);
  const fresh = await Table.open(":memory:", "a");
  fresh.put("row", "new");
  pass(fresh, "a", reader);
  assert.equal(reader.get("row")?.value, "new");
});
