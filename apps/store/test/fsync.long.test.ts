import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { test } from "node:test";
import { Store } from "../src/contracts.ts";
import { startStore } from "../src/start-store.ts";

const skip = spawnSync("strace", ["-V"]).status === 0 ? false : "strace is not installed";

test("a write is synced to disk before it is acknowledged", { skip }, async (t) => {
  const store = await startStore();
  t.after(() => store.close());
  const { client, process: node } = store.nodes[0]!;
  let address = "";
  const users = client.service(Store);
  await users.get({ id: "" }, { onEnd: ({ record }) => void (address = record.attempts[0]?.endpoint ?? "") });

  // -yy prints the path or the addresses of each file descriptor.
  const strace = spawn("strace", ["-yy", "-e", "trace=fsync,fdatasync,pwrite64,write,writev", "-p", `${node.pid}`]);
  t.after(() => strace.kill());
  const closed = once(strace, "close");
  let trace = "";
  strace.stderr.on("data", (chunk) => void (trace += chunk));
  while (!/attached|: attach:|\n/.test(trace)) await once(strace.stderr, "data");
  if (!trace.includes("attached")) return t.skip(`strace cannot attach here: ${trace}`);
  for (let i = 0; i < 5; i++) await users.put({ id: `row ${i}`, value: "value" }, { timeoutMs: 60_000 });
  strace.kill();
  await closed;

  const events = trace.split("\n").map((line) => {
    if (/^pwrite64\(.*a\.db-wal>/.test(line)) return "w";
    if (/^f(data)?sync\(.*a\.db-wal>/.test(line)) return "s";
    return line.includes(`[${address}->`) ? "r" : "";
  });
  // For each put: writes of the log, a sync, and then the reply. In between come replication and pongs.
  assert.match(events.join(""), /^([wr]*wsr){5}[wr]*$/);
});
