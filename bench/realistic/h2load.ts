import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { installDebianPackages } from "../../tooling/debian-packages.ts";
import { run } from "../../tooling/run.ts";
import { protocPackages, protoPath } from "./install.ts";
import { type Caller, coreOf } from "./processes.ts";
import type { Load } from "./workloads.ts";

const small = `profile { name: "Ada L." score: 3.25 weight: 61.5 active: true age: 36 serial: 123456789012 nick: "countes"
  items { name: "First notes" kind: BOOK } items { name: "Punch cards" kind: TOOL } }`;

/** Installs h2load, the load generator of nghttp2, and protoc, which encodes its request. */
export function installH2load(): Promise<void> {
  return installDebianPackages({ h2load: "nghttp2-client", ...protocPackages });
}

/** Calls `Echo` with h2load. It ignores `grpc-status`, so the bytes of the replies are counted instead. */
export function h2load(port: number, { connections = 1, inFlight }: Load): Caller {
  const options = { input: small, cwd: dirname(protoPath) };
  const message = execFileSync("protoc", ["--encode=bench.Small", "bench.proto"], options);
  const body = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);
  const headers = { "content-type": "application/grpc", te: "trailers" };
  const flags = ["-c", connections, "-m", inFlight / connections].map(String);
  return h2loadCaller(`http://127.0.0.1:${port}/bench.Bench/Echo`, { headers, body, replyBytes: body.length }, flags);
}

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
