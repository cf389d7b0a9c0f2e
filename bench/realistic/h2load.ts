import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { run } from "../../tooling/run.ts";
import { type Caller, coreOf } from "./processes.ts";

/** A POST request, and the size of the response body that it must get. */
interface Exchange {
  readonly headers: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array;
  readonly replyBytes: number;
}

/** Repeats a request with h2load, which also gets `flags`. */
export function h2loadCaller(url: string, { headers, body, replyBytes }: Exchange, flags: readonly string[]): Caller {
  const folder = mkdtempSync(join(tmpdir(), "pipit-h2load-"));
  writeFileSync(join(folder, "body"), body);
  let callsSoFar = 0;
  return {
    async run({ calls }) {
      const request = [
        "-d",
        "body",
        ...Object.entries(headers).flatMap(([name, value]) => ["-H", `${name}: ${value}`]),
      ];
      const args = [...coreOf("client"), "h2load", "-n", String(calls), ...flags, ...request, url];
      const { output } = await run("taskset", args, { cwd: folder, timeoutMs: 300_000 });
      callsSoFar += calls;
      const isComplete = Number(/\((\d+)\) data/.exec(output)?.[1]) === calls * replyBytes;
      return { failure: isComplete ? "" : `Replies are missing: ${output}`, p99Ms: Number.NaN };
    },
    // An estimate, which only sizes the rounds.
    cpuUs: () => callsSoFar * 5,
    stop: () => rmSync(folder, { recursive: true }),
  };
}
