import type { Clock } from "@pipit/registry";
import { type WatchListener, type RegistryDriver, RegistryRefusal } from "../remote/driver.ts";
import { RetryAfterError } from "../remote/backoff.ts";
import type { HttpClient, HttpRequest } from "../remote/http-client.ts";
import { ListNotifier } from "../remote/list-notifier.ts";
import { type EndpointSlice, mergeSlices, readSlice, type SliceEndpoint } from "./endpoint-slice.ts";
import type { KubernetesService } from "./service-name.ts";

/** Server-side timeout of a watch, in seconds. The watch then resumes from the last resource version. */
const watchSeconds = 300;
/**
 * Client-side timeout of a watch, in milliseconds. Detects a connection silently dropped by a middlebox such as a load
 * balancer, while other requests to the same address still succeed.
 */
const longestWatchMs = (watchSeconds + 10) * 1_000;
/** Minimum duration of a healthy Kubernetes watch, in ms. A shorter watch was cut off, for example by a proxy. */
const shortWatchMs = 1_000;
/**
 * How long a watch may stay silent after a client has reported an unreachable pod, in milliseconds. The watch then
 * resumes on another connection, so this is also the least time between such requests.
 */
const maxSilenceMs = 5_000;
/**
 * The least time between lists that silence causes, in milliseconds. Only a list helps if every watch is silent, as
 * behind a proxy that buffers responses.
 */
const minListPeriodMs = 60_000;
/** HTTP 410 Gone: the `resourceVersion` is too old, so the client must list again. */
const goneCode = 410;
const permissionDeniedCodes: readonly (number | undefined)[] = [401, 403];

/** Options of {@link kubernetesDriver}. */
export interface KubernetesDriverOptions {
  readonly http: Pick<HttpClient, "request" | "lines" | "close">;
  readonly server: string;
  /** Maps a service to its Kubernetes Service. @throws TypeError if option `names` has no entry for the service */
  readonly resolve: (service: string) => KubernetesService;
  /** Returns the default namespace. */
  readonly namespace: () => Promise<string>;
  readonly token: (() => Promise<string>) | undefined;
  /** The address family to call a dual-stack pod at. */
  readonly ipFamily: "IPv4" | "IPv6";
  /** The label whose value is the name of the Service. Default `kubernetes.io/service-name`. */
  readonly serviceLabel?: string | undefined;
  /** Whether unready pods are listed as draining, rather than left out. */
  readonly listsUnready?: boolean | undefined;
  readonly clock: Clock;
}

/** The error response of the Kubernetes API. */
interface Status {
  readonly kind: "Status";
  readonly message?: string;
  readonly code?: number;
  readonly details?: { readonly retryAfterSeconds?: number };
}

interface SliceList {
  readonly kind: "EndpointSliceList";
  readonly metadata: { readonly resourceVersion: string };
  readonly items: readonly EndpointSlice[];
}

type WatchEvent =
  | { readonly type: "ADDED" | "MODIFIED" | "DELETED" | "BOOKMARK"; readonly object: EndpointSlice }
  | { readonly type: "ERROR"; readonly object: Status }
  | (Status & { readonly type?: undefined });

/** Watches the `EndpointSlice`s of Services. Read-only, since Kubernetes writes them. */
export function kubernetesDriver(options: KubernetesDriverOptions): RegistryDriver {
  const watchers = new Set<SliceWatcher>();
  return {
    server: options.server,
    ttlMs: 0, // nothing expires: the server has the whole list again when it is back
    hasDurableLists: true,
    assertService: (service) => {
      options.resolve(service);
    },
    watch(service, listener, signal) {
      const watcher = new SliceWatcher(options, service, listener);
      watchers.add(watcher);
      return watcher.run(signal).finally(() => watchers.delete(watcher));
    },
    onUnreachable(service) {
      for (const watcher of watchers) if (watcher.service === service) watcher.expectEvent();
    },
    close: () => options.http.close(),
  };
}

/** Watches the EndpointSlices of one Service. */
class SliceWatcher {
  readonly service: string;
  readonly #options: KubernetesDriverOptions;
  readonly #target: KubernetesService;
  readonly #listener: WatchListener;
  readonly #slices = new Map<string, readonly SliceEndpoint[]>();
  readonly #notifier: ListNotifier;
  #version = "";
  #listedAtMs = 0;
  /** Ends the open watch request, if there is one. */
  #request: AbortController | undefined;
  #cancelSilenceTimer: (() => void) | undefined;

  constructor(options: KubernetesDriverOptions, service: string, listener: WatchListener) {
    this.#options = options;
    this.service = service;
    this.#target = options.resolve(service);
    this.#listener = listener;
    const { ipFamily, listsUnready } = options;
    this.#notifier = new ListNotifier(listener, () => mergeSlices(this.#slices.values(), ipFamily, listsUnready));
  }

  async run(signal: AbortSignal): Promise<void> {
    const { clock, namespace, serviceLabel = "kubernetes.io/service-name" } = this.#options;
    const { name, namespace: own = await namespace() } = this.#target;
    const selector = encodeURIComponent(`${serviceLabel}=${name}`);
    const path = `/apis/discovery.k8s.io/v1/namespaces/${own}/endpointslices?labelSelector=${selector}`;
    while (!signal.aborted) {
      const needsList = this.#version === "";
      if (needsList) await this.#list(path);
      const startedAtMs = clock.now();
      await this.#watch(path, signal);
      if (signal.aborted) return;
      // Only a version of an earlier watch may be too old for the server.
      const isExpected = this.#version === "" && !needsList;
      if (!isExpected && clock.now() - startedAtMs < shortWatchMs) {
        throw new Error("The Kubernetes API server closed the watch immediately");
      }
    }
  }

  /** Replaces the watch unless it delivers an event soon. A proxy may have dropped it without a reset. */
  expectEvent(): void {
    const request = this.#request;
    if (request === undefined) return;
    const { clock } = this.#options;
    this.#cancelSilenceTimer ??= clock.after(maxSilenceMs, () => {
      if (clock.now() - this.#listedAtMs >= minListPeriodMs) this.#version = "";
      request.abort();
    });
  }

  #stopSilenceTimer(): void {
    this.#cancelSilenceTimer?.();
    this.#cancelSilenceTimer = undefined;
  }

  async #list(path: string): Promise<void> {
    const { text } = await this.#options.http.request(await this.#get(path));
    const list = parse<SliceList | Status>(text);
    if (list.kind === "Status") throw toError(list);
    this.#slices.clear();
    for (const slice of list.items) this.#slices.set(slice.metadata.name, this.#read(slice));
    this.#version = list.metadata.resourceVersion;
    this.#listedAtMs = this.#options.clock.now();
    this.#notifier.notify();
  }

  /** Runs one watch request, which both `signal` and {@link expectEvent} can end. */
  async #watch(path: string, signal: AbortSignal): Promise<void> {
    if (signal.aborted) return;
    const request = (this.#request = new AbortController());
    const abort = (): void => request.abort();
    signal.addEventListener("abort", abort);
    try {
      await this.#applyEvents(path, request.signal);
    } finally {
      signal.removeEventListener("abort", abort);
      this.#request = undefined;
      this.#stopSilenceTimer();
      this.#notifier.flush();
    }
  }

  /** Applies changes until the watch ends. Clears the resource version if a new list is needed. */
  async #applyEvents(path: string, signal: AbortSignal): Promise<void> {
    const query = `&watch=1&allowWatchBookmarks=true&timeoutSeconds=${watchSeconds}&resourceVersion=${this.#version}`;
    for await (const line of this.#options.http.lines(await this.#get(path + query), signal, longestWatchMs)) {
      if (line === "") continue;
      this.#stopSilenceTimer();
      const event = parse<WatchEvent>(line);
      if (event.type === undefined || event.type === "ERROR") {
        const status = event.type === undefined ? event : event.object;
        if (status.code !== goneCode) throw toError(status);
        this.#version = "";
        return;
      }
      const { type, object } = event;
      this.#version = object.metadata.resourceVersion;
      if (type === "BOOKMARK") continue;
      this.#replace(object.metadata.name, type === "DELETED" ? undefined : this.#read(object));
    }
  }

  #read(slice: EndpointSlice): SliceEndpoint[] {
    return readSlice(slice, this.service, this.#target, this.#listener.onIgnored);
  }

  /** Sets the endpoints of a slice, or deletes the slice. */
  #replace(name: string, endpoints: readonly SliceEndpoint[] | undefined): void {
    const ids = new Set(endpoints?.map(({ entry }) => entry.instance.id));
    const removed = this.#slices.get(name)?.filter(({ entry }) => !ids.has(entry.instance.id)) ?? [];
    // An anonymous endpoint gets its final id when the slices are merged, so only a list can report it as leaving.
    if (removed.some(({ entry, isAnonymous }) => isAnonymous && entry.draining)) this.#notifier.flush();
    this.#notifier.apply(removed.length, () => {
      for (const { entry, isAnonymous } of removed) if (!isAnonymous) this.#notifier.noteRemoved(entry);
      if (endpoints === undefined) this.#slices.delete(name);
      else this.#slices.set(name, endpoints);
    });
  }

  async #get(path: string): Promise<HttpRequest> {
    const token = await this.#options.token?.();
    const authorization = token === undefined ? {} : { authorization: `Bearer ${token}` };
    return { method: "GET", path, headers: { accept: "application/json", ...authorization } };
  }
}

/** Parses a Kubernetes API response. @throws Error if the text is not JSON, such as a proxy's error page */
function parse<T>(text: string): T {
  try {
    return JSON.parse(text) as T;
  } catch (error) {
    throw new Error(`The Kubernetes API server sent a non-JSON response: ${text.slice(0, 100).trim()}`, {
      cause: error,
    });
  }
}

function toError({ message = "no error message", code, details }: Status): Error {
  const text = `The Kubernetes API server returned an error: ${message}`;
  // An error within a watch has no `Retry-After` header.
  const waitMs = (details?.retryAfterSeconds ?? 0) * 1000;
  if (waitMs > 0) return new RetryAfterError(text, waitMs);
  if (!permissionDeniedCodes.includes(code)) return new Error(text);
  return new RegistryRefusal(`${text}. The pod's service account needs a Role to get, list and watch endpointslices`);
}
