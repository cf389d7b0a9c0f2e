/** Starts programs on one core each, and reads their use of CPU and memory from Linux's /proc. */
import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { createInterface } from "node:readline";
import type { Round, RoundResult } from "./program.ts";

/** Something that makes calls. */
export interface Caller {
  run(round: Round): Promise<RoundResult>;
  /** The CPU time of all threads so far, in microseconds. */
  cpuUs(): number;
  stop(): void;
}

/** A running server or client. */
export interface Program extends Caller {
  /** The port, if it is a server. */
  readonly port: number;
  /** The clock ticks spent so far in user space and in the kernel. */
  ticks(): readonly [user: number, kernel: number];
  peakMiB(): number;
  /** The `write` system calls so far; NaN if the kernel does not count them. */
  writes(): number;
  /** Asks a gateway for its counters. */
  counters(): Promise<unknown>;
}

const running = new Set<ChildProcess>();
process.on("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

/** The arguments of `taskset` that keep servers on the first core, and clients on the last. */
export function coreOf(side: "server" | "client"): string[] {
  return ["-c", String(side === "server" ? 0 : availableParallelism() - 1)];
}

/** Starts a program (see program.ts), and waits until it is ready. */
export async function startProgram(
  side: "server" | "client" | "unpinned",
  command: readonly string[],
): Promise<Program> {
  const env = { ...process.env, GOMAXPROCS: "1" };
  const [file = "", ...args] = side === "unpinned" ? command : ["taskset", ...coreOf(side), ...command];
  const child = spawn(file, args, { env, stdio: ["pipe", "pipe", "inherit"] });
  running.add(child);
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const nextLine = async (): Promise<string> => {
    const line = await lines.next();
    if (line.done === true) throw new Error(`${command.join(" ")} has exited`);
    return line.value;
  };
  const ask = async (request: unknown): Promise<unknown> => {
    child.stdin.write(`${JSON.stringify(request)}\n`);
    return JSON.parse(await nextLine());
  };
  const read = (file: string): string => readFileSync(`/proc/${child.pid}/${file}`, "utf8");
  return {
    port: Number(await nextLine()),
    run: (round) => ask(round) as Promise<RoundResult>,
    counters: () => ask("counters"),
    // `stat` has this sum too, but only in steps of 10 ms.
    cpuUs: () =>
      readdirSync(`/proc/${child.pid}/task`).reduce(
        (sum, thread) => sum + Number.parseInt(read(`task/${thread}/schedstat`), 10) / 1000,
        0,
      ),
    ticks() {
      const fields = read("stat").replace(/.*\) /, "").split(" ");
      return [Number(fields[11]), Number(fields[12])];
    },
    peakMiB: () => Number(/VmHWM:\s*(\d+)/.exec(read("status"))?.[1]) / 1024,
    writes: () => (existsSync("/proc/self/io") ? Number(/syscw: (\d+)/.exec(read("io"))?.[1]) : Number.NaN),
    stop() {
      running.delete(child);
      child.kill();
    },
  };
}
