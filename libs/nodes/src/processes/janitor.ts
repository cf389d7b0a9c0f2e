import { rmSync } from "node:fs";
import { createInterface } from "node:readline";

/*
 * Kills processes whose parent has ended. Usually they end by themselves when their pipe to the parent closes, but a frozen or hanging
 * process cannot. Their `Nursery` writes `+pid` and `-pid` to standard input. When that closes, for whatever reason, the processes that are
 * left are killed, and the folder in the first argument, which has the databases, is deleted.
 */

const [folder = ""] = process.argv.slice(2);

const pids = new Set<number>();
process.on("SIGINT", () => {}).on("SIGTERM", () => {});

createInterface({ input: process.stdin })
  .on("line", (line) => {
    const pid = Number(line.slice(1));
    if (line.startsWith("+")) pids.add(pid);
    else pids.delete(pid);
  })
  .on("close", () => {
    for (const pid of pids) {
      try {
        process.kill(pid, "SIGKILL");
      } catch {
        // It has ended already.
      }
    }
    if (folder !== "") rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  });
