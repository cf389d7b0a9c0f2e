import type { Observer } from "./observer.ts";

/** Something that tells its statistics, for the gauges of a process. */
export interface StatsSource {
  stats(): unknown;
}

/** What all copies of Pipit in a process share for those who watch it. */
interface ProcessWide {
  observers: readonly Observer[];
  /** Clients that have not closed. Weakly, since nobody must close one. */
  readonly clients: Set<WeakRef<StatsSource>>;
  /** Servers that listen. */
  readonly servers: Set<StatsSource>;
}

const key: unique symbol = Symbol.for("pipit.process.1") as never;
const globals = globalThis as { [key]?: ProcessWide };

/** The global's value, read once, since reading a global is slow. */
let known: ProcessWide | undefined;

/** The process as its observers see it. Made on first use. */
export function processWide(): ProcessWide {
  return (known ??= globals[key] ??= { observers: [], clients: new Set(), servers: new Set() });
}

/**
 * Gives an observer to all clients and servers of the process, also to those that exist already. For calls that begin from now on.
 *
 * @returns a function that takes it away again
 */
export function observeProcess(observer: Observer): () => void {
  const shared = processWide();
  shared.observers = [...shared.observers, observer];
  let isThere = true;
  return () => {
    // The same one may be there for another library, too.
    if (isThere) shared.observers = shared.observers.toSpliced(shared.observers.indexOf(observer), 1);
    isThere = false;
  };
}

/** Shows a client to those who watch the process, until the function that this returns is called, or nobody uses the client any more. */
export function showClient(client: StatsSource): () => void {
  const { clients } = processWide();
  // Those that are gone are removed whenever the number has doubled.
  if (clients.size >= 64 && (clients.size & (clients.size - 1)) === 0) {
    for (const other of clients) if (other.deref() === undefined) clients.delete(other);
  }
  const shown = new WeakRef(client);
  clients.add(shown);
  return () => void clients.delete(shown);
}
