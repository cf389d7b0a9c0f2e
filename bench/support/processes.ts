/** Starts programs on one core each, and reads their use of CPU and memory from Linux's /proc. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { readdirSync, readFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { createInterface } from "node:readline";
import type { RunningSide } from "./compare.ts";

/**
 * A running program. A server prints its port. A client prints a line when it is ready, and then a {@link SliceResult} for each
 * {@link Slice} that it reads. Both are lines of JSON.
 */
export interface Program extends RunningSide {
  /** The port, if it is a server. */
  readonly port: number;
  /** Sends another request than a slice, and resolves with the answer. */
  ask(request: string): Promise<unknown>;
}

/** A number of calls to make. Only the client in Go can keep a `rate`, in calls per second. */
export interface Slice {
  readonly calls: number;
  readonly rate?: number | undefined;
}

/** The outcome of a slice. */
export interface SliceResult {
  /** The last error, or an empty string if all calls succeeded. */
  readonly failure: string;
}

const cores = { server: "0", client: String(availableParallelism() - 1) };

const running = new Set<ChildProcess>();
process.on("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});
for (const signal of ["SIGINT", "SIGTERM"]) process.on(signal, () => process.exit(1));

/** Moves this process to the clients' core, so that it can generate load. */
export function moveToClientCore(): void {
  execFileSync("taskset", ["--all-tasks", "--cpu-list", "--pid", cores.client, String(process.pid)]);
}

/** Starts a program on the first core (`server`) or the last (`client`), and waits until it is ready. */
export async function startProgram(
  core: "server" | "client" | "unpinned",
  command: readonly string[],
): Promise<Program> {
  const env = { ...process.env, GOMAXPROCS: "1" };
  const [file = "", ...args] = core === "unpinned" ? command : ["taskset", "-c", cores[core], ...command];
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
    async run(calls, rate) {
      const { failure } = (await ask({ calls, rate } satisfies Slice)) as SliceResult;
      if (failure !== "") throw new Error(`A call failed: ${failure}`);
    },
    ask,
    // `stat` has this sum too, but only in steps of 10 ms.
    cpuUs: () =>
      readdirSync(`/proc/${child.pid}/task`).reduce(
        (sum, thread) => sum + Number.parseInt(read(`task/${thread}/schedstat`), 10) / 1000,
        0,
      ),
    peakMiB: () => Number(/VmHWM:\s*(\d+)/.exec(read("status"))?.[1]) / 1024,
    stop() {
      running.delete(child);
      child.kill();
    },
  };
}

/** Combines programs into a side. `caller` makes the calls, and the CPU time of the `measured` ones is added up. */
export function sideOf(
  caller: Pick<RunningSide, "run" | "stop">,
  measured: readonly [Program, ...Program[]],
  others: readonly Program[] = [],
): RunningSide {
  return {
    run: (calls, rate) => caller.run(calls, rate),
    cpuUs: () => measured.reduce((sum, each) => sum + each.cpuUs(), 0),
    peakMiB: () => measured[0].peakMiB(),
    stop() {
      for (const each of new Set([caller, ...measured, ...others])) each.stop();
    },
  };
}
