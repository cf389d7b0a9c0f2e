import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";

/** A value that a restarted gateway finds again. */
export class JsonFile<T> {
  readonly #path: string;

  constructor(path: string) {
    this.#path = path;
  }

  /** The saved value; `undefined` if none was saved. */
  read(): T | undefined {
    return existsSync(this.#path) ? (JSON.parse(readFileSync(this.#path, "utf8")) as T) : undefined;
  }

  /** Replaces the file atomically, since the gateway may be killed at any time. */
  save(value: T): void {
    const draft = `${this.#path}.new`;
    writeFileSync(draft, JSON.stringify(value));
    renameSync(draft, this.#path);
  }
}
