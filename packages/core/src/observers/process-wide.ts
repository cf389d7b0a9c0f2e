import type { Observer } from "./observer.ts";

/** A client or server whose statistics feed the process's gauges. */
export interface StatsSource {
  stats(): unknown;
}

/** Observability state shared by all copies of Pipit in a process. */
interface ProcessWide {
  observers: readonly Observer[];
  /** Open clients. Held weakly, since closing a client is optional. */
  readonly clients: Set<WeakRef<StatsSource>>;
  /** The servers of this process that are currently listening. */
  readonly servers: Set<StatsSource>;
}

const key: unique symbol = Symbol.for("pipit.process.1") as never;
const globals = globalThis as { [key]?: ProcessWide };

/** Cached reference to the process-wide observability state, since reading a global is slow. */
let known: ProcessWide | undefined;

/** The process-wide observers, clients and servers. Created on first use. */
export function processWide(): ProcessWide {
  return (known ??= globals[key] ??= { observers: [], clients: new Set(), servers: new Set() });
}

/**
 * Adds an observer to all current and future clients and servers of the process. Affects only new calls.
 *
 * @returns a function that removes the observer
 */
export function observeProcess(observer: Observer): () => void {
  const shared = processWide();
  shared.observers = [...shared.observers, observer];
  let isThere = true;
  return () => {
    // Remove only one entry, since another library may have added the same observer.
    if (isThere) shared.observers = shared.observers.toSpliced(shared.observers.indexOf(observer), 1);
    isThere = false;
  };
}

/** Registers a client for process-wide metrics, until the returned function is called or the client is collected. */
export function showClient(client: StatsSource): () => void {
  const { clients } = processWide();
  // Prune collected clients whenever the size has doubled.
  if (clients.size >= 64 && (clients.size & (clients.size - 1)) === 0) {
    for (const other of clients) if (other.deref() === undefined) clients.delete(other);
  }
  const shown = new WeakRef(client);
  clients.add(shown);
  return () => {
    clients.delete(shown);
  };
}
