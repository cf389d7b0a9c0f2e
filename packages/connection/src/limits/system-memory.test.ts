// Runs in its own process: it replaces functions of `process`, `os` and `fs`.
import assert from "node:assert/strict";
import fs from "node:fs";
import os from "node:os";
import { test, type TestContext } from "node:test";
import { readSystemMemory } from "./system-memory.ts";

const mib = 2 ** 20;
const machineBytes = 8192 * mib;
/** What a file of cgroup v1 says if there is no limit. */
const noV1Limit = 2 ** 63 - 4096;

function limitWith(t: TestContext, reported: number | undefined, v1Files: Record<string, number> = {}): unknown {
  t.mock.method(os, "totalmem", () => machineBytes);
  t.mock.method(process, "constrainedMemory", () => reported);
  t.mock.method(fs, "readFileSync", (path: string) => {
    const value = v1Files[path.replace("/sys/fs/cgroup/memory/memory.", "")];
    if (value === undefined) throw new Error("ENOENT");
    return `${BigInt(value)}\n`;
  });
  try {
    return readSystemMemory()?.limitBytes;
  } finally {
    t.mock.restoreAll();
  }
}

test("the limit is that of the container", (t) => {
  assert.equal(limitWith(t, 512 * mib), 512 * mib);
  assert.equal(limitWith(t, 512 * mib, { soft_limit_in_bytes: noV1Limit, limit_in_bytes: 512 * mib }), 512 * mib);
});

test("each way of reporting no limit means the machine's memory", (t) => {
  for (const none of [undefined, 0, noV1Limit, 2 ** 64]) assert.equal(limitWith(t, none), machineBytes);
});

test("the soft limit of cgroup v1 is no limit", (t) => {
  assert.equal(limitWith(t, 128 * mib, { soft_limit_in_bytes: 128 * mib, limit_in_bytes: 512 * mib }), 512 * mib);
  assert.equal(limitWith(t, 128 * mib, { soft_limit_in_bytes: 128 * mib, limit_in_bytes: noV1Limit }), machineBytes);
});

test("the page cache of a mapped file is free memory", (t) => {
  t.mock.method(os, "totalmem", () => machineBytes);
  t.mock.method(process, "constrainedMemory", () => 512 * mib);
  t.mock.method(process.memoryUsage, "rss", () => 500 * mib);
  t.mock.method(fs, "readFileSync", () => "RssAnon:\t   36864 kB\nRssFile:\t  475136 kB\nRssShmem:\t       0 kB\n");
  assert.equal(readSystemMemory()?.freeBytes, 412 * mib);
});

test("a runtime that cannot measure its process reports nothing", (t) => {
  const rss = t.mock.method(process.memoryUsage, "rss", () => 0);
  assert.equal(readSystemMemory(), undefined);
  rss.mock.mockImplementation(() => assert.fail("Permission denied"));
  assert.equal(readSystemMemory(), undefined);
});
