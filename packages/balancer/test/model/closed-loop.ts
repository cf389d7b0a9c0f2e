import { type Balancer, type Endpoint, peakEwma, type Random } from "@pipit/balancer";
import { endpoints, seeded } from "../support/fixtures.ts";
import { EventQueue } from "./event-queue.ts";
import { lognormal, unit } from "./lognormal.ts";

/** One client that always has the same number of calls in flight: when one ends, the next begins. */
export interface Loop {
  readonly seed: number;
  readonly inFlight: number;
  /** Mean time of a call at each server, in milliseconds. */
  readonly meansMs: readonly number[];
}

/** Shares are taken over this many calls. */
const span = 1_000;
const spans = 20;

/** A first call takes this much longer, and each server pauses for this long now and then, in milliseconds. */
const coldMs = 5;
const pauseMs = 10;
const pauseEveryMs = 500;

/** The largest share that any server has of the first 1,000 calls, the second, and so on. */
export function largestShare({ seed, inFlight, meansMs }: Loop): number {
  const queue = new EventQueue();
  const random = seeded(seed);
  const balancer: Balancer<Endpoint> = peakEwma({ now: () => queue.nowMs, random: seeded(seed + 1_000) });
  balancer.update(meansMs.map((_, index) => ({ id: `${index}`, address: `10.0.0.${index}:1` })));
  const servers = meansMs.map((meanMs) => new PausingServer(meanMs, random));
  const counts = Array.from({ length: spans }, () => meansMs.map(() => 0));
  let calls = 0;
  const callNext = (): void => {
    const pick = balancer.pick();
    const index = Number(pick?.endpoint.id);
    const server = servers[index];
    const ofSpan = counts[Math.floor(calls++ / span)];
    if (pick === undefined || server === undefined || ofSpan === undefined) return;
    ofSpan[index] = (ofSpan[index] ?? 0) + 1;
    const sentAtMs = queue.nowMs;
    queue.at(sentAtMs + server.responseMs(sentAtMs), () => {
      pick.done({ result: "ok", elapsedMs: queue.nowMs - sentAtMs });
      callNext();
    });
  };
  for (let call = 0; call < inFlight; call += 1) callNext();
  queue.runUntil(Number.MAX_SAFE_INTEGER);
  return Math.max(...counts.flat()) / span;
}

/** Of 1,000 calls made at once, after three made one after the other: the largest share of a server. The first answer of each is slow. */
export function burstShare(count: number, seed: number): number {
  const random = seeded(seed);
  let nowMs = 0;
  const balancer = peakEwma({ now: () => nowMs, random });
  balancer.update(endpoints(count));
  const seen = new Set<string>();
  for (let call = 0; call < 3; call += 1) {
    const pick = balancer.pick();
    if (pick === undefined) throw new Error("Nothing to pick");
    const elapsedMs = lognormal(random, 0.3, 0.3) + (seen.has(pick.endpoint.id) ? 0 : unit(random) * coldMs);
    seen.add(pick.endpoint.id);
    nowMs += elapsedMs;
    pick.done({ result: "ok", elapsedMs });
  }
  const counts = new Map<string, number>();
  for (let call = 0; call < span; call += 1) {
    const id = balancer.pick()?.endpoint.id ?? "none";
    counts.set(id, (counts.get(id) ?? 0) + 1);
  }
  return Math.max(...counts.values()) / span;
}

class PausingServer {
  readonly #meanMs: number;
  readonly #random: Random;
  #pausesAtMs: number;
  #isCold = true;

  constructor(meanMs: number, random: Random) {
    this.#meanMs = meanMs;
    this.#random = random;
    this.#pausesAtMs = this.#gapMs();
  }

  /** How long a call that begins now takes. */
  responseMs(nowMs: number): number {
    while (this.#pausesAtMs + pauseMs <= nowMs) this.#pausesAtMs += pauseMs + this.#gapMs();
    const ownMs = lognormal(this.#random, this.#meanMs, 0.3) + (this.#isCold ? coldMs : 0);
    this.#isCold = false;
    return this.#pausesAtMs < nowMs + ownMs
      ? ownMs + this.#pausesAtMs + pauseMs - Math.max(nowMs, this.#pausesAtMs)
      : ownMs;
  }

  #gapMs(): number {
    return -Math.log(unit(this.#random)) * pauseEveryMs;
  }
}
