/**
 * Handles updates about the local node.
 *
 * - A suspect or dead claim is refuted with a higher incarnation (SWIM, section 4.2).
 * - If the cluster remembers an earlier run with the same or a later generation (the clock went back), the node
 *   continues with a higher generation.
 * - If another live process has the same id, the newer generation wins, then the higher address, and the loser stops.
 *   If both advertise the same address, the process that answers pings there wins.
 */
import { maxGeneration } from "../interface/config.ts";
import { Deadline } from "../node/deadline.ts";
import { Member } from "../node/members.ts";
import { Rank, type Update } from "../wire/messages.ts";
import type { Node } from "../node/node.ts";
import type { Pinger } from "../probes/pinger.ts";

/** Minimum interval between this node's "I am alive" corrections, so two processes with one id cannot flood peers. */
const refuteIntervalMs = 100;
/**
 * For this many ms after this node takes over its member id from a previous process, conflicting gossip is assumed to
 * be outdated. Shorter than `refuteIntervalMs`, the earliest that a live process with the same id could react.
 */
const earlierRunsMs = 50;
/** Upper bound on the time that the cluster takes to detect any dead member, as a multiple of `frozenTimeoutMs`. */
const deathNoticedFactor = 3;
/**
 * After this many refutations without an incoming ping, the node reports its address as unreachable. A node that is only
 * slow, or on a lossy network, still receives pings between suspicions.
 */
const unreachableAfterRefutations = 4;

/** Another process that appears to use this node's member id, and takes precedence if it is still alive. */
interface ConflictingProcess {
  readonly member: Member;
  readonly sinceMs: number;
  readonly sequence: number;
  /** Timer that shuts this node down, outside message handling, once another process with its id proves alive. */
  readonly defeat: Deadline;
}

export interface RefuterEvents {
  /** Called when this node has raised its generation (restart counter), so its records must be announced again. */
  generationChanged(nowMs: number): void;
  /** Called when another live process with the same member id takes precedence, so this node must stop. */
  conflictLost(): void;
}

export class Refuter {
  readonly #node: Node;
  readonly #pinger: Pinger;
  readonly #events: RefuterEvents;
  readonly #timer: Deadline;
  #lastRefuteMs = Number.NEGATIVE_INFINITY;
  /** Highest generation (restart counter) that peers report for a previous process with this member id; −1 if none. */
  #earlierGeneration = -1;
  /** Time at which this node first raised its generation to supersede a previous process with the same member id. */
  #supersededMs = Number.POSITIVE_INFINITY;
  #pingsAtLastRefutation = 0;
  #refutationsWithoutPing = 0;
  #hasReportedUnreachable = false;
  #conflicting: ConflictingProcess | undefined;
  #conflictPingMs = Number.NEGATIVE_INFINITY;
  /** Timer for the reply to a ping of another process with this node's id and address. On expiry it counts as dead. */
  readonly #conflictTimeout: Deadline;

  constructor(node: Node, pinger: Pinger, events: RefuterEvents) {
    this.#node = node;
    this.#pinger = pinger;
    this.#events = events;
    this.#timer = new Deadline((nowMs) => this.#refute(nowMs), false);
    this.#conflictTimeout = new Deadline(
      (nowMs) => this.onEarlierRun(this.#conflicting?.member.generation ?? node.self.generation, nowMs),
      true,
    );
  }

  /** Handles a gossiped update about this node's own id: refutes a suspicion or death, or resolves an id conflict. */
  onClaim(update: Update, nowMs: number): void {
    const node = this.#node;
    const self = node.self;
    if (node.observer || update.generation < self.generation) return;
    if (update.generation === self.generation && update.incarnation < self.incarnation) return;
    const elsewhere = update.address !== self.address;
    // An earlier run at this address is dead and cannot raise its generation. A process that raises it after being
    // superseded may be alive.
    const mayLive = update.rank <= Rank.suspect && (elsewhere || nowMs - this.#supersededMs > earlierRunsMs);
    if (mayLive && beats(update, self)) this.#pingConflicting(update, nowMs);
    else if (elsewhere || update.generation > self.generation || update.incarnation > self.incarnation)
      this.onEarlierRun(update.generation, nowMs);
    else if (update.rank !== Rank.alive && node.phase !== "leaving") this.#refuteWhenAllowed(nowMs);
  }

  /**
   * Raises this node's generation (restart counter) above that of a previous process with the same member id. Otherwise
   * peers would treat the new records as outdated versions of the old records.
   */
  onEarlierRun(earlierGeneration: number, nowMs: number): void {
    if (earlierGeneration >= maxGeneration) return;
    this.#earlierGeneration = Math.max(this.#earlierGeneration, earlierGeneration);
    this.#refuteWhenAllowed(nowMs);
  }

  #refuteWhenAllowed(nowMs: number): void {
    if (nowMs - this.#lastRefuteMs >= refuteIntervalMs) this.#refute(nowMs);
    else if (!this.#timer.isSet) this.#node.heap.set(this.#timer, this.#lastRefuteMs + refuteIntervalMs);
  }

  #refute(nowMs: number): void {
    const node = this.#node;
    node.heap.cancel(this.#timer);
    this.#lastRefuteMs = nowMs;
    if (this.#earlierGeneration >= node.self.generation) {
      this.#takeGeneration(this.#earlierGeneration + 1, nowMs);
      return;
    }
    node.stats.refutations++;
    node.adjustHealth(1);
    node.self.incarnation++;
    node.table.rehash(node.self, nowMs);
    node.gossipMember(node.self);
    this.#checkReachability();
  }

  #checkReachability(): void {
    const { pingsReceived } = this.#pinger;
    this.#refutationsWithoutPing = pingsReceived === this.#pingsAtLastRefutation ? this.#refutationsWithoutPing + 1 : 0;
    this.#pingsAtLastRefutation = pingsReceived;
    if (this.#refutationsWithoutPing < unreachableAfterRefutations || this.#hasReportedUnreachable) return;
    this.#hasReportedUnreachable = true;
    this.#node.effects.unreachable?.();
  }

  #takeGeneration(generation: number, nowMs: number): void {
    const node = this.#node;
    this.#supersededMs = Math.min(this.#supersededMs, nowMs);
    node.table.changeGeneration(node.self, generation, 0, nowMs);
    node.effects.event({ type: "generation", generation });
    node.gossipMember(node.self);
    this.#events.generationChanged(nowMs);
  }

  /**
   * Pings another process that has this node's member id and takes precedence, to learn whether this node must stop. If
   * that process is a dead predecessor, peers report its death and this node takes over the id.
   */
  #pingConflicting(update: Update, nowMs: number): void {
    const { phase, timing, heap } = this.#node;
    // Rate-limited, because each claim could name a different address to connect to.
    if (phase !== "running" || nowMs - this.#conflictPingMs < timing.reportIntervalMs) return;
    this.#conflictPingMs = nowMs;
    const conflicting = this.#conflictingOf(update, nowMs);
    // If peers still report it alive after this long, it is alive and only unreachable from this node.
    if (nowMs - conflicting.sinceMs > deathNoticedFactor * timing.frozenTimeoutMs) heap.set(conflicting.defeat, nowMs);
    else this.#pinger.streamPing(conflicting.member, conflicting.sequence, false);
    if (update.address === this.#node.self.address) heap.set(this.#conflictTimeout, nowMs + timing.probeTimeoutMs);
  }

  #conflictingOf(update: Update, nowMs: number): ConflictingProcess {
    const known = this.#conflicting;
    if (known?.member.generation === update.generation && known.member.address === update.address) return known;
    if (known !== undefined) this.#pinger.stopAwaiting(known.sequence);
    const member = new Member(update);
    const sequence = this.#node.nextSequence();
    const defeat = new Deadline(() => this.#loseConflict(member), false);
    const onAnswer = (_byStream: boolean, at: number): void => {
      this.#node.heap.cancel(this.#conflictTimeout);
      this.#node.heap.set(defeat, at);
    };
    this.#pinger.awaitAnswer(sequence, { member, onAnswer });
    this.#conflicting = { member, sinceMs: nowMs, sequence, defeat };
    return this.#conflicting;
  }

  #loseConflict(conflicting: Member): void {
    const node = this.#node;
    // If the response arrives after this node moved to a higher generation, the other process loses.
    if (node.phase !== "running" || !beats(conflicting, node.self)) return;
    node.phase = "stopped";
    this.#events.conflictLost();
    node.heap.clear();
    node.broadcasts.clear();
    node.effects.event({ type: "conflict", winner: conflicting.view() });
  }
}

/** Of two processes with the same member id, whether the first keeps the id: newer generation, then higher address. */
function beats(one: Update | Member, other: Member): boolean {
  return one.generation === other.generation ? one.address > other.address : one.generation > other.generation;
}
