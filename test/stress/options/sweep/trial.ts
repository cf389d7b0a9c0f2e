import type { Socket } from "node:net";
import type { Clock, Random } from "pipit/core";
import { seededRandom } from "pipit/testing";
import { IdleClock } from "./idle-clock.ts";
import type { Option } from "./table.ts";

/** A small program that passes `options` to Pipit, and records in `trial` what a user would observe. */
export type Use = (options: object, trial: Trial) => unknown;

/** One run of a use with one value. */
export class Trial {
  readonly option: Option;
  readonly clock: IdleClock;
  /** The options that make a client, a server or a registry deterministic. */
  readonly system: { readonly clock: Clock; readonly random: Random };
  readonly observations: string[] = [];
  readonly warnings: string[] = [];
  /** The messages of errors that the program caught or logged. */
  readonly errors: string[] = [];
  readonly sockets: Socket[] = [];
  /** What was written to the sockets. */
  readonly writes: (string | Uint8Array)[] = [];
  /** The ports that the trial has opened. */
  readonly ports: Set<number> = new Set();
  /** Where Pipit asked to listen. */
  readonly requestedAddresses: object[] = [];
  /** The foreign addresses that Pipit was kept from reaching. */
  readonly blocked: object[] = [];
  datagramCount = 0;
  crash: string | undefined;
  hasFailed = false;
  readonly #cleanups: (() => unknown)[] = [];

  constructor(option: Option, idleTurns: number) {
    this.option = option;
    this.clock = new IdleClock(idleTurns);
    this.system = { clock: this.clock, random: seededRandom(1) };
  }

  readonly log = (error: unknown): void => {
    this.errors.push(error instanceof Error ? error.message : String(error));
    if (error instanceof Error && error.cause !== undefined) this.log(error.cause);
  };

  observe(what: string, result: unknown): void {
    this.observations.push(`${what}: ${JSON.stringify(result)}`);
  }

  /** Observes the result of an action, and its duration in tenths of a second. */
  async step(what: string, action: () => unknown): Promise<void> {
    const startMs = this.clock.now();
    const result = await action();
    this.observe(what, [result, Math.round((this.clock.now() - startMs) / 100)]);
  }

  sleep(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.clock.after(delayMs, resolve));
  }

  /** Closes a client, a server or a registry after the trial. */
  own<T extends { close(options: { graceMs: number }): unknown }>(resource: T): T {
    this.defer(() => resource.close({ graceMs: 0 }));
    return resource;
  }

  defer(cleanup: () => unknown): void {
    this.#cleanups.push(cleanup);
  }

  async close(): Promise<void> {
    while (this.#cleanups.length > 0) {
      await this.clock.runUntil(Promise.resolve().then(this.#cleanups.pop()));
    }
    for (const socket of this.sockets) socket.destroy();
  }
}
