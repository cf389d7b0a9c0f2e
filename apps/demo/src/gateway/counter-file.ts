import { CounterFollower, type SavedCounter } from "./counter-follower.ts";
import { JsonFile } from "./json-file.ts";

/** What is counted. A process makes `calls`, and answers `served` ones. */
type CounterName = "served" | "servedFailed" | "calls" | "callsFailed" | "measurements" | "duplicates" | "resumed";

/**
 * The gateway's counters, in a file from which a restarted gateway continues. It could not ask for them again: a process's counts end
 * with the process.
 */
export class CounterFile {
  readonly #file: JsonFile<[string, SavedCounter][]>;
  /** By name and source, such as `calls charts-2`. */
  readonly #followers: Map<string, CounterFollower>;

  constructor(path: string) {
    this.#file = new JsonFile(path);
    const saved = this.#file.read() ?? [];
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

  save(): void {
    this.#file.save([...this.#followers].map(([key, { saved }]) => [key, saved]));
  }
}
