import type { SimulatedHost } from "@pipit/simulation";
import type { Registry } from "pipit";
import {
  type EntrySession,
  type RegistryDriver,
  RegistryRefusal,
  type RemoteEntry,
  remoteRegistry,
  type WatchListener,
} from "pipit/registry/driver";
import type { Event } from "../scenario.ts";
import { type Environment, ignore } from "./environment.ts";
import type { Resources } from "./resources.ts";

const ttlMs = 10_000;
const requestTimeoutMs = 5000;
/** The longest delay in each direction with which a request does not time out. */
const maxDelayMs = 2200;

interface Session {
  readonly host: SimulatedHost;
  readonly notifyEnded: () => void;
}

interface Watch {
  readonly host: SimulatedHost;
  readonly send: () => void;
  readonly fail: () => void;
}

/** A registry server with sessions, like etcd, and its driver for `remoteRegistry`. */
export class RegistryServer {
  readonly sessions: Set<Session> = new Set();
  readonly watches: Set<Watch> = new Set();
  readonly #entries = new Map<string, { readonly entry: RemoteEntry; readonly session: Session }>();
  readonly #environment: Environment;

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  open({ host, clock }: Resources): Registry {
    const driver: RegistryDriver = {
      server: "the registry server",
      ttlMs,
      openSession: () => this.#openSession(host),
      watch: (service, listener, signal) => this.#watch(host, service, listener, signal),
      close: ignore,
    };
    const emptyProtection = this.#environment.options.emptyProtection ? undefined : { share: 1 };
    return remoteRegistry(driver, { clock, random: this.#environment.newRandom(), emptyProtection, onEvent: ignore });
  }

  entriesOf(service: string): RemoteEntry[] {
    return [...this.#entries.values()].map(({ entry }) => entry).filter(({ instance }) => instance.service === service);
  }

  cutOff(hostName: string, event: Event): void {
    const { clock, faults } = this.#environment;
    faults.raise(event, hostName);
    this.breakWatches(hostName);
    if (event.forMs > ttlMs) clock.after(ttlMs, () => this.expire(hostName, event.forMs - ttlMs));
  }

  onCrash(host: SimulatedHost): void {
    this.#environment.clock.after(ttlMs, () => {
      for (const session of this.sessions) if (session.host === host) this.#end(session);
    });
  }

  /** Ends a host's sessions. The host notices that later, but within the TTL. */
  expire(hostName: string, noticedAfterMs: number): void {
    for (const session of this.sessions) {
      if (session.host.hostName !== hostName) continue;
      this.#end(session);
      session.host.clock.after(Math.min(noticedAfterMs, ttlMs), session.notifyEnded);
    }
  }

  /** Deletes a host's entries, as an operator might. */
  deregister(hostName: string): void {
    this.#delete((_, session) => session.host.hostName === hostName);
  }

  breakWatches(hostName: string): void {
    for (const watch of this.watches) if (watch.host.hostName === hostName) watch.fail();
  }

  async #openSession(host: SimulatedHost): Promise<EntrySession> {
    await this.#request(host, ignore);
    let notifyEnded: () => void = ignore;
    const ended = new Promise<void>((resolve) => {
      notifyEnded = resolve;
    });
    const session = { host, notifyEnded };
    this.sessions.add(session);
    return {
      ended,
      put: (entry) =>
        this.#write(host, `put ${keyOf(entry)}, draining: ${entry.draining}`, () => this.#put(entry, session)),
      remove: (entry) => this.#write(host, `remove ${keyOf(entry)}`, () => this.#delete((key) => key === keyOf(entry))),
      has: (entry) => this.#request(host, () => this.#entries.has(keyOf(entry))),
      close: () => {
        this.#environment.clock.after(ttlMs, () => this.#end(session));
        return this.#request(host, () => this.#end(session));
      },
    };
  }

  async #watch(host: SimulatedHost, service: string, listener: WatchListener, signal: AbortSignal): Promise<void> {
    await this.#request(host, ignore);
    if (signal.aborted) return;
    await new Promise<void>((resolve, reject) => {
      let dueMs = 0;
      const watch: Watch = {
        host,
        send: () => {
          const entries = this.entriesOf(service);
          // Updates keep their order when a delay ends.
          dueMs = Math.max(dueMs + 0.001, host.clock.now() + this.#delayMs(host));
          host.clock.after(dueMs - host.clock.now(), () => {
            if (this.watches.has(watch)) listener.onEntries(entries);
          });
        },
        fail: () => {
          this.watches.delete(watch);
          reject(new Error("The watch has broken"));
        },
      };
      signal.addEventListener("abort", () => {
        this.watches.delete(watch);
        resolve();
      });
      this.watches.add(watch);
      watch.send();
    });
  }

  #write(host: SimulatedHost, description: string, apply: () => void): Promise<void> {
    const { faults } = this.#environment;
    this.#environment.reach("write", description);
    return this.#request(host, async () => {
      if (faults.find("refusedWrites", host.hostName)) throw new RegistryRefusal("Permission denied");
      apply();
      await this.#failDuring(faults.find("lostAnswers", host.hostName), host);
    });
  }

  async #request<T>(host: SimulatedHost, apply: () => T | Promise<T>): Promise<T> {
    await this.#environment.sleep(this.#delayMs(host), host);
    await this.#failDuring(this.#environment.faults.find("outage", host.hostName), host);
    const result = await apply();
    await this.#environment.sleep(this.#delayMs(host), host);
    return result;
  }

  async #failDuring(fault: Event | undefined, host: SimulatedHost): Promise<void> {
    if (fault === undefined) return;
    await this.#environment.sleep(fault.variant < 3 ? requestTimeoutMs : 1, host);
    throw new Error("No answer");
  }

  #delayMs({ hostName }: SimulatedHost): number {
    return Math.min(this.#environment.faults.find("slowRegistry", hostName)?.forMs ?? 1, maxDelayMs);
  }

  #put(entry: RemoteEntry, session: Session): void {
    if (!this.sessions.has(session)) throw new Error("The session has expired");
    if ("refused" in entry.instance.metadata) throw new RegistryRefusal("Invalid metadata");
    this.#entries.set(keyOf(entry), { entry, session });
    for (const watch of this.watches) watch.send();
  }

  #end(session: Session): void {
    this.sessions.delete(session);
    this.#delete((_, owner) => owner === session);
  }

  #delete(matches: (key: string, session: Session) => boolean): void {
    for (const [key, { session }] of this.#entries) if (matches(key, session)) this.#entries.delete(key);
    for (const watch of this.watches) watch.send();
  }
}

function keyOf({ owner, instance }: RemoteEntry): string {
  return `${instance.service}/${instance.id}/${instance.generation}/${owner}`;
}
