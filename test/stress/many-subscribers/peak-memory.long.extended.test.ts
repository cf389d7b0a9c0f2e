// A server with the manual's settings for a small container holds its subscribers, within that container's memory.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { promisify } from "node:util";
import { freePort } from "../../../tooling/free-port.ts";
import { codeBlock, replaced } from "../../../tooling/manual.ts";
import { bundled } from "../../../packages/conformance/test/support/bundle.ts";

/** The rest of a container is for the kernel's sockets. */
const usableShare = 0.9;

const program = codeBlock("docs/limits.md", "// 512 MB");

/** The manual's program, with the changes that it lists for 256 MB. */
function smallerProgram(): string {
  const page = readFileSync(new URL("../../../docs/limits.md", import.meta.url), "utf8");
  const [sentence = "", subscribers = ""] = /^For 256 MB and ([\d,]+ subscribers).+/m.exec(page) ?? [];
  let code = replaced(program, /[\d,]+ subscribers/, subscribers);
  for (const [setting, name] of sentence.matchAll(/([\w-]+(?:=|: ))[\d_]+/g))
    code = replaced(code, new RegExp(`${name}[\\d_]+`), setting);
  return code;
}

for (const [containerMiB, block] of [
  [256, smallerProgram()],
  [512, program],
] as const) {
  const count = Number(/([\d,]+) subscribers/.exec(block)?.[1]?.replace(",", ""));

  test(`a container of ${containerMiB} MB holds ${count} WebSocket subscribers`, {
    skip: skipReason(count),
  }, async (t) => {
    // Bundled, because a loader would add to the server's memory, and the test runner would slow the crowd down.
    await using server = await bundled(new URL("./server.ts", import.meta.url));
    await using crowd = await bundled(new URL("./measure.ts", import.meta.url));
    const port = String(await freePort());
    const flags = block.match(/--[\w-]+=\d+/g) ?? [];
    const code = replaced(replaced(block, /^import .*/m, ""), "export const server =", "return");
    const args = [crowd.path, String(count), port, ...flags, server.path, port, code];
    const { stdout } = await promisify(execFile)(process.execPath, args, { env: {}, signal: t.signal });
    const peaksMiB = JSON.parse(stdout) as [number, number];
    const report = `Peak resident memory: ${peaksMiB[0]} MiB, and ${peaksMiB[1]} MiB after the restart`;
    t.diagnostic(report);
    assert.ok(
      peaksMiB.every((peak) => peak > 0 && peak <= usableShare * containerMiB),
      report,
    );
  });
}

function skipReason(connections: number): string | false {
  if (process.platform !== "linux") return "The test reads a process's peak memory from Linux's /proc";
  const limit = Number(/Max open files\s+(\d+)/.exec(readFileSync("/proc/self/limits", "utf8"))?.[1]);
  const needed = connections + 1000;
  return limit < needed && `The limit on open files is ${limit}, and the test needs ${needed} (ulimit -n)`;
}
