import { emitWarning, formatAddress } from "@pipit/core/internal";
import { ipVersion, parseAddress } from "../support/address.ts";
import { callWithTimeout } from "../support/user-function.ts";
import type { Clock } from "../system/clock.ts";

/** Interval between lookups of the seed addresses before joining. Short: the first member may still be starting. */
const notJoinedPeriodMs = 2_000;
/** Interval between lookups of the seed addresses after joining, when they matter only after a partition or a move. */
const joinedPeriodMs = 60_000;
/** Maximum number of seed addresses used. One reachable seed is enough. */
const maxSeeds = 256;

/** Seed members: a list of `host:port`, or a function that returns the list. Host names expand to all addresses. */
export type Seeds = readonly string[] | (() => readonly string[] | Promise<readonly string[]>);

/** Options of {@link SeedResolver}. */
export interface SeedResolverOptions {
  readonly seeds: Seeds;
  /** Returns all IP addresses of a host name. */
  readonly lookup: (host: string) => Promise<readonly string[]>;
  readonly clock: Clock;
  /** Whether this node has joined the gossip cluster, that is, knows any other member. */
  readonly isJoined: () => boolean;
  /** Receives the resolved addresses of the seed members, as `ip:port` without duplicates. */
  readonly onSeeds: (seeds: readonly string[]) => void;
  /** Called when a seed fails to resolve, once per seed until it resolves again. */
  readonly onFailed: (seed: string, error: unknown) => void;
}

/** Resolves the seeds periodically, since DNS records change and the node may need to rejoin. */
export class SeedResolver {
  readonly #options: SeedResolverOptions;
  #cancelTimer: (() => void) | undefined;
  #stopped = false;
  #hasWarnedOfLimit = false;
  readonly #failing = new Set<string>();

  constructor(options: SeedResolverOptions) {
    this.#options = options;
  }

  /** Resolves the seeds now and then periodically. The promise covers the first resolution and never rejects. */
  async start(): Promise<void> {
    const { clock, isJoined, onSeeds } = this.#options;
    const found = await this.#find();
    if (this.#stopped) return;
    if (found.length > 0) onSeeds(found);
    if (!this.#hasOnlyAddresses()) {
      const periodMs = isJoined() ? joinedPeriodMs : notJoinedPeriodMs;
      this.#cancelTimer = clock.after(periodMs, () => {
        void this.start();
      });
    }
  }

  stop(): void {
    this.#stopped = true;
    this.#cancelTimer?.();
  }

  async #find(): Promise<string[]> {
    const { seeds, clock } = this.#options;
    let texts: readonly string[];
    try {
      texts = typeof seeds === "function" ? namedSeeds(await callWithTimeout("Option seeds", seeds, clock)) : seeds;
    } catch (error) {
      this.#fail("seeds()", error);
      return [];
    }
    for (const seed of this.#failing) if (!texts.includes(seed)) this.#failing.delete(seed);
    const resolved = await Promise.all(texts.slice(0, maxSeeds).map((text) => this.#resolve(text)));
    const found = [...new Set(resolved.flat())];
    const count = Math.max(texts.length, found.length);
    if (count > maxSeeds && !this.#hasWarnedOfLimit) {
      this.#hasWarnedOfLimit = true;
      emitWarning(`Gossip: using only the first ${maxSeeds} of ${count} seeds. One reachable seed is enough to join`);
    }
    return found.slice(0, maxSeeds);
  }

  async #resolve(text: string): Promise<string[]> {
    try {
      const { host, port } = parseAddress(text);
      if (ipVersion(host) !== 0) return [formatAddress(host, port)];
      const { lookup, clock } = this.#options;
      const found = await callWithTimeout("Option lookup", () => lookup(host), clock);
      this.#failing.delete(text);
      return found.map((address) => formatAddress(address, port));
    } catch (error) {
      this.#fail(text, error);
      return [];
    }
  }

  #fail(seed: string, error: unknown): void {
    if (this.#failing.has(seed) || this.#stopped) return;
    this.#failing.add(seed);
    this.#options.onFailed(seed, error);
  }

  #hasOnlyAddresses(): boolean {
    const { seeds } = this.#options;
    return typeof seeds !== "function" && seeds.every((text) => ipVersion(parseAddress(text).host) !== 0);
  }
}

/** Returns the seed addresses without empty strings, which `"".split(" ")` yields for an unset environment variable. */
export function namedSeeds(seeds: readonly string[]): readonly string[] {
  return seeds.filter((seed) => seed !== "");
}

/** Validates the `seeds` option. @throws TypeError if a seed is not a `host:port`. */
export function assertSeeds(seeds: Seeds): void {
  if (typeof seeds === "function") return;
  if (!Array.isArray(seeds)) {
    throw new TypeError(`Option seeds is ${JSON.stringify(seeds)}: expected a list of host:port, or a function`);
  }
  for (const seed of seeds) {
    if (parseAddress(seed).port === 0) throw new TypeError(`Invalid gossip seed "${seed}": expected host:port`);
  }
}
