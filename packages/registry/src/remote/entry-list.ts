import type { WatchListener, RemoteEntry } from "./driver.ts";
import { decodeEntry } from "./entry-format.ts";

/** The entries of a watched service, by name. Each entry is parsed once per change. */
export class EntryList {
  readonly #service: string;
  readonly #listener: WatchListener;
  readonly #entries = new Map<string, RemoteEntry>();

  constructor(service: string, listener: WatchListener) {
    this.#service = service;
    this.#listener = listener;
  }

  put(name: string, text: string): void {
    try {
      this.#entries.set(name, decodeEntry(text, this.#service));
    } catch (error) {
      this.#entries.delete(name);
      this.#listener.onIgnored(name, error);
    }
  }

  delete(name: string): void {
    this.#entries.delete(name);
  }

  /** Passes all current instances of the watched service to the watch's listener. */
  notify(): void {
    this.#listener.onEntries([...this.#entries.values()]);
  }
}
