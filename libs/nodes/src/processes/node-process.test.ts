import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { NodeProcess } from "./node-process.ts";

const program = `
  import * as parent from ${JSON.stringify(new URL("../parent.ts", import.meta.url))};
  parent.followParent();
  parent.stopWhenAsked("a", async () => console.log("drained"));
  parent.notifyParent({ type: "ready" });`;

test("a process drains gracefully where every signal kills, as on Windows", async (t) => {
  const child = spawn(process.execPath, ["--import", "tsx", "--input-type=module", "--eval", program], {
    stdio: ["ignore", "pipe", "inherit", "ipc"],
  });
  child.kill = child.kill.bind(child, "SIGKILL");
  t.after(() => child.kill());
  const output = child.stdout?.toArray();
  const node = new NodeProcess("a", () => child);
  await node.start();
  node.drain();
  assert.deepEqual(await once(child, "exit"), [0, null]);
  assert.equal((await output)?.join(""), "drained\n");
  assert.equal(node.state, "stopped");
});

test("two restarts of a process that is still ending start one process", async (t) => {
  const source = 'process.send({ type: "ready" }); process.on("disconnect", () => process.exit())';
  const node = new NodeProcess("a", () => {
    const child = spawn(process.execPath, ["--eval", source], { stdio: ["ignore", "ignore", "inherit", "ipc"] });
    t.after(() => child.kill());
    return child;
  });
  await node.start();
  node.kill();
  await Promise.all([node.revive(), assert.rejects(node.revive(), { message: "Cannot restart a: it is starting" })]);
  assert.equal(node.starts, 2);
});
