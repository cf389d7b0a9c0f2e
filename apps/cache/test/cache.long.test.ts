import assert from "node:assert/strict";
import { after, test } from "node:test";
import { startCache } from "../src/start-cache.ts";
import { readAfterWrites, readCold } from "../src/trial.ts";

/* Three processes that share a database. */

const cache = await startCache();
after(() => cache.close());

test("3,000 simultaneous reads of a cold key load it once", async () => {
  assert.deepEqual(await readCold(cache.nodes), { reads: 3000, loads: 1 });
});

test("no read after an acknowledged write is stale while a node is killed, frozen and partitioned", async (t) => {
  const { reads, stale, writes } = await readAfterWrites(cache, 150, (line) => t.diagnostic(line));
  assert.ok(reads >= 1000 && writes >= 200, `${reads} reads, ${writes} writes`);
  assert.equal(stale, 0);
});
