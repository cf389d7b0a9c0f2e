import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { freezeByBlocking } from "./freezer.ts";
import { NodeProcess } from "./node-process.ts";

const program = `
  import { followParent, notifyParent } from ${JSON.stringify(new URL("../parent.ts", import.meta.url))};
  followParent();
  process.on("message", (message) => message === "ping" && process.send("pong"));
  notifyParent({ type: "ready" });`;

test("without signals, as on Windows, a frozen process is silent until it is thawed, and can be stopped", async (t) => {
  const args = ["--import", "tsx", "--input-type=module", "--eval", program];
  const child = spawn(process.execPath, args, { stdio: ["ignore", "inherit", "inherit", "ipc"] });
  const node = new NodeProcess("a", () => child, freezeByBlocking);
  t.after(() => node.stop());
  await node.start();
  for (let round = 0; round < 2; round++) {
    node.freeze();
    const answer = once(child, "message");
    child.send("ping");
    assert.equal(await Promise.race([answer, sleep(200, "silent")]), "silent");
    node.thaw();
    assert.equal((await answer)[0], "pong");
  }
  node.freeze();
  await node.stop();
  assert.equal(node.state, "stopped");
});
