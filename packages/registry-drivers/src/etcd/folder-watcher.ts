import type { WatchListener } from "../remote/driver.ts";
import { EntryList } from "../remote/entry-list.ts";
import type { Clock } from "@pipit/registry";
import type { EtcdClient } from "./etcd-client.ts";
import { base64, type KeyValue, type RangeResponse, readRange, text } from "./read-range.ts";

/**
 * A watch that is silent for this long is renewed, since its member may be frozen: behind a load balancer, the others
 * pass the health check. Asking the watch for its progress would need a request body that stays open, which proxies
 * such as nginx and Traefik cut.
 */
const maxSilenceMs = 5 * 60_000;
/** How long a watch may stay silent after a client has reported an unreachable instance, in milliseconds. */
const maxSuspectSilenceMs = 5_000;

interface WatchResult {
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
  readonly events?: readonly { readonly type?: "DELETE"; readonly kv: KeyValue & { readonly mod_revision?: string } }[];
}

/** Options of {@link FolderWatcher}. */
export interface FolderWatcherOptions {
  readonly client: EtcdClient;
  readonly clock: Clock;
  /** The prefix of the service's keys, which ends with a slash. */
  readonly folder: string;
  readonly service: string;
  readonly listener: WatchListener;
}

/** Watches the keys of one service, and renews the watch whenever it is silent for too long. */
export class FolderWatcher {
  readonly service: string;
  readonly #options: FolderWatcherOptions;
  readonly #range: { readonly key: string; readonly range_end: string };
  /** The keys in the folder, also those whose entries are ignored. */
  readonly #keys = new Set<string>();
  /** The revision up to which all changes are known. */
  #revision = 0n;
  /** Ends the open watch request, if there is one. */
  #request: AbortController | undefined;
  #cancelSilenceTimer: (() => void) | undefined;
  #cancelSuspectTimer: (() => void) | undefined;

  constructor(options: FolderWatcherOptions) {
    const { folder, service } = options;
    this.service = service;
    this.#options = options;
    this.#range = { key: base64(folder), range_end: base64(`${folder.slice(0, -1)}0`) };
  }

  /** Implements a driver's `watch`. Also ends if etcd has lost data, so that this counts as an outage. */
  async run(signal: AbortSignal): Promise<void> {
    // Never resume from an earlier connection's revision: a server that lost its data would send no events until it
    // reached that revision again.
    let list = await this.#list(signal);
    for (;;) {
      await this.#watch(list, signal);
      if (signal.aborted) return;
      // All clients of a quiet service renew together, so they read the entries only if something has changed.
      const changedKey = { ...this.#range, min_mod_revision: String(this.#revision + 1n), keys_only: true, limit: 1 };
      const {
        header,
        kvs = [],
        count = "0",
      } = await this.#options.client.call<RangeResponse>("/v3/kv/range", changedKey);
      const revision = BigInt(header.revision);
      if (revision < this.#revision) return;
      if (kvs.length === 0 && Number(count) === this.#keys.size) this.#revision = revision;
      else list = await this.#list(signal);
    }
  }

  /** Renews the watch unless it delivers an event soon. */
  expectEvent(): void {
    const request = this.#request;
    if (request === undefined) return;
    this.#cancelSuspectTimer ??= this.#options.clock.after(maxSuspectSilenceMs, () => request.abort());
  }

  async #list(signal: AbortSignal): Promise<EntryList> {
    const { header, kvs = [] } = await readRange(this.#options.client, this.#range, signal);
    const list = new EntryList(this.service, this.#options.listener);
    this.#keys.clear();
    for (const kv of kvs) this.#put(list, kv);
    this.#revision = BigInt(header.revision);
    list.notifier.notify();
    return list;
  }

  /** Applies changes until `signal` aborts, or the watch is silent for too long. @throws Error if it breaks */
  async #watch(list: EntryList, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const { client, clock } = this.#options;
    const request = (this.#request = new AbortController());
    const abort = (): void => request.abort();
    const start = { ...this.#range, start_revision: String(this.#revision + 1n), progress_notify: true };
    signal.addEventListener("abort", abort);
    this.#cancelSilenceTimer = clock.after(maxSilenceMs, abort);
    try {
      for await (const result of client.stream<WatchResult>("/v3/watch", { create_request: start }, request.signal)) {
        this.#stopTimers();
        this.#cancelSilenceTimer = clock.after(maxSilenceMs, abort);
        this.#apply(list, result);
      }
    } finally {
      signal.removeEventListener("abort", abort);
      this.#request = undefined;
      this.#stopTimers();
      list.notifier.flush();
    }
    if (!request.signal.aborted) throw new Error("etcd closed the connection");
  }

  #stopTimers(): void {
    this.#cancelSilenceTimer?.();
    this.#cancelSuspectTimer?.();
    this.#cancelSuspectTimer = undefined;
  }

  #apply(list: EntryList, { canceled, cancel_reason = "its revision was compacted", events }: WatchResult): void {
    if (canceled === true) throw new Error(`etcd cancelled the watch: ${cancel_reason}`);
    if (events === undefined) return;
    this.#revision = BigInt(events.at(-1)?.kv.mod_revision ?? this.#revision);
    list.notifier.apply(events.filter(({ type }) => type === "DELETE").length, () => {
      for (const { type, kv } of events) {
        if (type === "DELETE") this.#delete(list, kv);
        else this.#put(list, kv);
      }
    });
  }

  #put(list: EntryList, { key, value = "" }: KeyValue): void {
    this.#keys.add(key);
    list.put(this.#nameOf(key), text(value));
  }

  #delete(list: EntryList, { key }: KeyValue): void {
    this.#keys.delete(key);
    list.delete(this.#nameOf(key));
  }

  #nameOf(key: string): string {
    return text(key).slice(this.#options.folder.length);
  }
}
