import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { noSignals } from "../../../tooling/platform.ts";
import { bundled } from "../../../packages/conformance/test/support/bundle.ts";

const timeout = 60_000;

/** Makes a process the first of its container, which the system does not end by a signal. */
const asFirst = ["unshare", "--pid", "--fork", "--kill-child"];
const canUnshare = spawnSync("unshare", ["--pid", "--fork", "true"]).status === 0;

for (const [name, before, argument, ends, skip] of [
  ["any process", [], "", [null, "SIGTERM"], noSignals],
  ["one with a listener of its own for it", [], "listens", [143, null], noSignals],
  [
    "the first one of a container",
    asFirst,
    "",
    [143, null],
    canUnshare ? false : "unshare may not make a container here",
  ],
] as const) {
  test(`a second signal ends ${name}`, { timeout, skip }, async () => {
    await using program = await bundled(new URL("./stubborn.ts", import.meta.url));
    const [command, ...args] = [...before, process.execPath, program.path, argument] as [string, ...string[]];
    const child = spawn(command, args, { stdio: ["ignore", "pipe", "inherit"] });
    const exited = once(child, "exit");
    const lines = createInterface(child.stdout);
    const told = lines[Symbol.asyncIterator]();
    try {
      assert.equal((await told.next()).value, "serves");
      const pid = before.length === 0 ? child.pid : onlyChildOf(child.pid);
      process.kill(pid as number, "SIGTERM");
      assert.equal((await told.next()).value, "closed");
      process.kill(pid as number, "SIGTERM");
      assert.deepEqual(await exited, ends);
    } finally {
      child.kill("SIGKILL");
    }
  });
}

function onlyChildOf(pid: number | undefined): number {
  return Number(readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8"));
}
