import type { Clock } from "@pipit/registry";
import type { EntrySession, WatchListener, RegistryDriver, RemoteEntry } from "../../src/remote/driver.ts";
import { decodeEntry, encodeEntry, entryName } from "../../src/remote/entry-format.ts";

/** A registry server in memory. */
export interface FakeServer {
  /** A connection of one process. */
  driver(): RegistryDriver;
  /** Whether it can be reached. What is asked meanwhile fails, and connections break. */
  setUp(isUp: boolean): void;
  /** Forgets all sessions and entries, without telling anybody. */
  wipe(): void;
  /** Ends all sessions, as if nothing had been heard from their processes. */
  expireSessions(): void;
  /** Deletes all entries, as an operator might. The sessions live on. Returns how many there were. */
  deleteEntries(): number;
  /** Requests so far, refused ones included. */
  requests: number;
}

interface Session {
  readonly entries: Map<string, RemoteEntry>;
  readonly end: () => void;
}

const ttlMs = 3_000;

/** A server that keeps the entries of a process for 3 s after it was last heard of. */
export function fakeServer(clock: Clock): FakeServer {
  let sessions = new Set<Session>();
  let isUp = true;
  const watchers = new Set<{ tell(): void; break(): void }>();
  const assertUp = (): void => {
    server.requests += 1;
    if (!isUp) throw new Error("connect ECONNREFUSED");
  };
  const tellAll = (): void => {
    for (const watcher of watchers) watcher.tell();
  };

  /** Renews the session each second, as a driver of a real server does, until the server does not know it any more. */
  const keepAlive = (session: Session): void => {
    let lastReceivedMs = clock.now();
    const renew = (): void => {
      if (isUp && !sessions.has(session)) return session.end();
      if (isUp) lastReceivedMs = clock.now();
      else if (clock.now() - lastReceivedMs >= ttlMs) sessions.delete(session);
      clock.after(1_000, renew);
    };
    clock.after(1_000, renew);
  };

  const openSession = async (): Promise<EntrySession> => {
    assertUp();
    let end = (): void => {};
    const ended = new Promise<void>((resolve) => (end = resolve));
    const session: Session = { entries: new Map(), end };
    sessions.add(session);
    keepAlive(session);
    const change = async (apply: () => void): Promise<void> => {
      assertUp();
      if (!sessions.has(session)) throw new Error("requested lease not found");
      apply();
      tellAll();
    };
    const keyOf = (entry: RemoteEntry): string => `${entry.instance.service}/${entryName(entry)}`;
    return {
      ended,
      put: (entry) => change(() => session.entries.set(keyOf(entry), entry)),
      remove: (entry) => change(() => session.entries.delete(keyOf(entry))),
      async has(entry) {
        assertUp();
        return session.entries.get(keyOf(entry)) === entry;
      },
      async close() {
        assertUp();
        sessions.delete(session);
        tellAll();
      },
    };
  };

  const watch = (service: string, listener: WatchListener, signal: AbortSignal): Promise<void> =>
    new Promise((resolve, reject) => {
      assertUp();
      const watcher = {
        tell() {
          const entries = [...sessions].flatMap((session) => [...session.entries.values()]);
          const own = entries.filter(({ instance }) => instance.service === service);
          listener.onEntries(own.map((entry) => decodeEntry(encodeEntry(entry), service)));
        },
        break() {
          watchers.delete(watcher);
          reject(new Error("read ECONNRESET"));
        },
      };
      signal.addEventListener("abort", () => {
        watchers.delete(watcher);
        resolve();
      });
      watchers.add(watcher);
      watcher.tell();
    });

  const server: FakeServer = {
    requests: 0,
    driver: () => ({ server: "the fake server", ttlMs, openSession, watch, close() {} }),
    setUp(next) {
      isUp = next;
      if (!isUp) for (const watcher of watchers) watcher.break();
    },
    wipe() {
      sessions = new Set();
    },
    expireSessions() {
      sessions.clear();
      tellAll();
    },
    deleteEntries() {
      const count = [...sessions].reduce((sum, { entries }) => sum + entries.size, 0);
      for (const { entries } of sessions) entries.clear();
      tellAll();
      return count;
    },
  };
  return server;
}
