// A server that prints its port, or a client that makes calls in the slices that arrive on standard input; see ../support/processes.ts.
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import type { Slice, SliceResult } from "../support/processes.ts";
import { type Caller, type SystemName, systems } from "./systems.ts";

/** The argument of this program. */
export interface Job {
  readonly system: SystemName;
  /** The number of records or bytes in a message. */
  readonly size: number;
  readonly inFlight: number;
  /** The server to call. Without it, the program is the server. */
  readonly port?: number;
}

const job = JSON.parse(process.argv[2] as string) as Job;
const system = await systems[job.system](job.size);

// A normal exit writes the profile of `--cpu-prof`.
process.on("SIGTERM", () => process.exit());
if (job.port === undefined) console.log(String(await system.serve()));
else await runSlices(system.connect(job.port));

/** A call that fails ends the process, and with it the benchmark. */
async function runSlices({ call, expected }: Caller): Promise<void> {
  let count = 0;
  console.log("ready");
  for await (const line of createInterface({ input: process.stdin })) {
    const request = JSON.parse(line) as Slice | "verify";
    if (request === "verify") assert.deepEqual(await call(count), expected(count));
    else {
      const end = count + request.calls;
      const work = async (): Promise<void> => {
        while (count < end) await call(count++);
      };
      await Promise.all(Array.from({ length: job.inFlight }, work));
    }
    console.log(JSON.stringify({ failure: "" } satisfies SliceResult));
  }
}
