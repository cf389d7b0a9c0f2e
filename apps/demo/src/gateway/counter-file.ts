import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { CounterFollower, type SavedCounter } from "./counter-follower.ts";

/** What is counted. A process makes `calls`, and answers `served` ones. */
type CounterName = "served" | "servedFailed" | "calls" | "callsFailed" | "measurements" | "duplicates" | "resumed";

/**
 * The gateway's counters, in a file from which a restarted gateway continues. It could not ask for them again: a process's counts end
 * with the process.
 */
export class CounterFile {
  readonly #path: string;
  /** By name and source, such as `calls charts-2`. */
  readonly #followers: Map<string, CounterFollower>;

  constructor(path: string) {
    this.#path = path;
    const saved: [string, SavedCounter][] = existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : [];
    this.#followers = new Map(saved.map(([key, counter]) => [key, new CounterFollower(counter)]));
  }

  /** The counter of one source, such as a process. */
  follower(name: CounterName, source: string): CounterFollower {
    const key = `${name} ${source}`;
    const follower = this.#followers.get(key) ?? new CounterFollower();
    this.#followers.set(key, follower);
    return follower;
  }

  /** The sum over all sources. */
  total(name: CounterName): number {
    const named = [...this.#followers].filter(([key]) => key.startsWith(`${name} `));
    return named.reduce((sum, [, { total }]) => sum + total, 0);
  }

  /** Replaces the file atomically, since the gateway may be killed at any time. */
  save(): void {
    const draft = `${this.#path}.new`;
    writeFileSync(draft, JSON.stringify([...this.#followers].map(([key, { saved }]) => [key, saved])));
    renameSync(draft, this.#path);
  }
}
