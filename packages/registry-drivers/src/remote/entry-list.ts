import type { WatchListener, RemoteEntry } from "./driver.ts";
import { decodeEntry } from "./entry-format.ts";
import { ListNotifier } from "./list-notifier.ts";

/** The entries of a watched service, by name. Each entry is parsed once per change. */
export class EntryList {
  /** Passes the entries to the listener. */
  readonly notifier: ListNotifier;
  readonly #service: string;
  readonly #listener: WatchListener;
  readonly #entries = new Map<string, RemoteEntry>();

  constructor(service: string, listener: WatchListener) {
    this.#service = service;
    this.#listener = listener;
    this.notifier = new ListNotifier(listener, () => [[...this.#entries.values()], new Set()]);
  }

  put(name: string, text: string): void {
    try {
      this.#entries.set(name, decodeEntry(text, this.#service));
    } catch (error) {
      this.delete(name);
      this.#listener.onIgnored(name, error);
    }
  }

  delete(name: string): void {
    const entry = this.#entries.get(name);
    if (entry !== undefined) this.notifier.noteRemoved(entry);
    this.#entries.delete(name);
  }
}
