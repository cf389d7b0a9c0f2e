// Checks that a decoder's work is bounded by its input: ten times the input takes about ten times the work, or is refused.
//
// A fuzz target exports `family`, which describes valid messages of one shape and of any size, and calls `checkGrowth`:
//
//   export function family(seed: number): Family { … }
//   export async function round(random: Random): Promise<void> {
//     await checkGrowth(import.meta.url, random.u32());
//   }
//
// A child process with a small heap imports the target and decodes its messages. `growth-process.ts` has the rules.
import { type ChildProcess, fork } from "node:child_process";
import { fileURLToPath } from "node:url";
import { root } from "./repository.ts";

/** Messages of one shape, which a seed has chosen. */
export interface Family {
  /** Describes the shape in a failure. */
  readonly name: string;
  /** The first size. Ten times this size should decode in 2 to 50 ms; a cost below 2 ms is not judged. */
  readonly size: number;
  /** Builds the message of a size, which is not measured. Sizes reach several hundred times the first one if the cost grows too fast. */
  readonly build: (size: number) => Input;
  /** Whether an error is the decoder's own refusal. Any other error fails the check. */
  readonly isRefusal: (error: unknown) => boolean;
}

/** One message of a {@link Family}. */
export interface Input {
  /** The length of the message. */
  readonly bytes: number;
  /** Decodes synchronously and returns the result. It is called several times, so it must not reuse state or a cache. */
  readonly decode: () => unknown;
}

/** What one message cost. */
export interface Cost {
  readonly size: number;
  readonly bytes: number;
  readonly cpuMs: number;
  readonly memoryBytes: number;
  /** The decoder's message, if it refused. */
  readonly refusal: string | undefined;
}

/** What the child process is asked to check. */
export interface Task {
  readonly moduleUrl: string;
  readonly seed: number;
}

/** What the child process sends: the message that it is about to decode, then its verdict. */
export type Report = { readonly decoding: string } | { readonly costs: Cost[] } | { readonly failure: string };

const flags = [
  "--conditions=pipit-source",
  "--import=tsx",
  "--max-old-space-size=512",
  // Without background threads, the CPU time of the process is that of the decoder and its garbage.
  "--single-threaded",
];
let child: ChildProcess | undefined;

/**
 * Checks `family(seed)` of a module, and resolves with the cost of each size that was tried. Rejects if the cost grows too fast, if a
 * decoder blocks or exhausts the heap, or if it throws an error that is not a refusal. Await each call before the next.
 */
export function checkGrowth(moduleUrl: string, seed: number): Promise<Cost[]> {
  child ??= fork(fileURLToPath(new URL("./growth-process.ts", import.meta.url)), {
    cwd: root,
    execArgv: flags,
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  const running = child;
  let decoding = "before the first message";
  return new Promise((resolve, reject) => {
    const fail = (reason: string): void => reject(new Error(`family(${seed}) of ${moduleUrl}, ${decoding}: ${reason}`));
    const onClose = (code: number | null, signal: string | null): void => {
      child = undefined;
      fail(`the process ended with ${signal ?? code}, as it does when its heap is full`);
    };
    const onReport = (report: Report): void => {
      if ("decoding" in report) {
        decoding = report.decoding;
        return;
      }
      running.off("message", onReport).off("close", onClose);
      // An idle child lets this process exit, and then exits too.
      running.unref();
      running.channel?.unref();
      if ("costs" in report) resolve(report.costs);
      else fail(report.failure);
    };
    running.on("message", onReport).once("close", onClose);
    running.ref();
    running.channel?.ref();
    running.send({ moduleUrl, seed } satisfies Task);
  });
}
