// Names the test that a process hangs in, and kills a process that stays silent. The `timeout` of node:test does neither:
// it applies to each test, so not to a process that never exits.
import { AsyncLocalStorage } from "node:async_hooks";
import type { ChildProcess } from "node:child_process";
import { subscribe } from "node:diagnostics_channel";

/** How long a process may go without starting or ending a test. */
export interface SilenceLimits {
  /** After this time, the monitor prints what the process waits for. That fails nothing. */
  readonly warnAfterMs: number;
  /** After this time, the monitor kills the process. */
  readonly killAfterMs: number;
}

/** A test, a suite or a whole file, as the events of node:test describe it. */
export interface TestEntry {
  readonly name: string;
  readonly nesting: number;
}

// node:test does not expose the processes that it starts.
const startedProcesses = new AsyncLocalStorage<ChildProcess[]>();
subscribe("child_process", (message) => {
  startedProcesses.getStore()?.push((message as { readonly process: ChildProcess }).process);
});

/** Monitors one test process. */
export class HangMonitor implements Disposable {
  readonly #limits: SilenceLimits;
  readonly #warn: (description: string) => void;
  readonly #processes: ChildProcess[] = [];
  readonly #running: TestEntry[] = [];
  #timer: NodeJS.Timeout | undefined;
  #hasRunTests = false;
  /** Why the monitor has killed the process, if it has. */
  failure: string | undefined;

  constructor(limits: SilenceLimits, warn: (description: string) => void) {
    this.#limits = limits;
    this.#warn = warn;
  }

  /** Calls `run`, which starts the process. */
  start<T>(run: () => T): T {
    this.#restartTimer();
    return startedProcesses.run(this.#processes, run);
  }

  onTestStart(test: TestEntry): void {
    this.#running.push(test);
    this.#hasRunTests = true;
    this.#restartTimer();
  }

  onTestEnd({ name, nesting }: TestEntry): void {
    const index = this.#running.findIndex((test) => test.name === name && test.nesting === nesting);
    if (index >= 0) this.#running.splice(index, 1);
    this.#restartTimer();
  }

  [Symbol.dispose](): void {
    clearTimeout(this.#timer);
  }

  #restartTimer(): void {
    this[Symbol.dispose]();
    const { warnAfterMs, killAfterMs } = this.#limits;
    this.#timer = setTimeout(() => {
      this.#warn(this.#describe(warnAfterMs));
      // Started only now: after Ctrl+Z or a laptop's sleep, two timers would both expire before the process can continue.
      this.#timer = setTimeout(() => this.#kill(), killAfterMs - warnAfterMs);
    }, warnAfterMs);
  }

  #describe(silenceMs: number): string {
    const start = `No progress for ${silenceMs / 1000} s`;
    if (this.#running.length > 0) return `${start} in ${this.#running.map(({ name }) => `"${name}"`).join(" > ")}`;
    // A test that blocks the event loop also keeps its process from reporting that it has started.
    return this.#hasRunTests
      ? `${start} after a test: an open handle, an after hook, or code that blocks the event loop`
      : `${start} before the first test: an import, a before hook, or code that blocks the event loop`;
  }

  #kill(): void {
    this.failure = this.#describe(this.#limits.killAfterMs);
    for (const child of this.#processes) {
      // A server under test may handle SIGTERM, and a grandchild may keep the pipes open.
      child.kill("SIGKILL");
      child.stdout?.destroy();
      child.stderr?.destroy();
    }
  }
}
