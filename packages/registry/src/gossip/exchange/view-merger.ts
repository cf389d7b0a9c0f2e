/** Merges a peer's member list during a sync (`push-pull.ts`), and finds which side has newer state per member. */
import type { Reader } from "../wire/bytes.ts";
import type { Member } from "../node/members.ts";
import { Rank, type Update, emptyUpdate, readEntry, writeUpdateMessage } from "../wire/messages.ts";
import type { Node } from "../node/node.ts";

/** Maximum number of members probed because one sync message lists them as dead. Later syncs handle the remainder. */
const maxDeathChecks = 32;
/** Maximum number of member state changes learned from one sync that are rebroadcast to the cluster. */
const maxGossiped = 16;

/** The differences between a peer's member list and this node's, collected while a sync receives the peer's list. */
export interface Comparison {
  /** The members that appeared in the member list received from the peer. */
  readonly seen: Set<Member>;
  /** Members whose state is newer here than in the peer's member list, and must be sent to the peer. */
  readonly toPush: Set<Member>;
  /** Members whose service records are newer at the peer, and must be fetched from the peer. */
  readonly toPull: Set<Member>;
  /** Number of members whose locally known state was changed by merging the peer's member list. */
  changed: number;
}

export function emptyComparison(): Comparison {
  return { seen: new Set(), toPush: new Set(), toPull: new Set(), changed: 0 };
}

export interface ViewMergerEvents {
  /** Applies a member's state from a peer's list, rebroadcasting it if `gossip`. Returns whether anything changed. */
  apply(update: Update, gossip: boolean, nowMs: number): boolean;
  probeNow(member: Member, nowMs: number): void;
  /** Called when a peer has newer service records for this node than it wrote, left by a previous run of it. */
  earlierRunFound(nowMs: number): void;
}

export class ViewMerger {
  readonly #node: Node;
  readonly #events: ViewMergerEvents;
  readonly #update: Update = emptyUpdate();

  constructor(node: Node, events: ViewMergerEvents) {
    this.#node = node;
    this.#events = events;
  }

  /**
   * Merges a peer's member list into the local list, and records the differences in `comparison`. With
   * `shouldBroadcast`, a limited number of the changes are also gossiped to the cluster.
   */
  merge(reader: Reader, comparison: Comparison, shouldBroadcast: boolean, nowMs: number): void {
    const node = this.#node;
    let deathChecks = 0;
    while (reader.left > 0) {
      const recordVersion = readEntry(reader, this.#update);
      if (recordVersion < 0) return;
      const update = this.#update;
      const known = node.table.byId.get(update.id);
      if (known !== undefined && isOlder(update, known)) {
        if (known !== node.self) compareRecords(known, update, recordVersion, comparison);
        comparison.toPush.add(known);
        comparison.seen.add(known);
        continue;
      }
      // The peer's dead entry may be stale, so notify and probe the member instead of marking it dead.
      if (!node.observer && known?.rank === Rank.alive && known !== node.self && isDeathOf(update, known)) {
        comparison.seen.add(known);
        if (deathChecks++ < maxDeathChecks) this.#checkDeath(known, update, nowMs);
        continue;
      }
      if (this.#events.apply(update, shouldBroadcast && comparison.changed < maxGossiped, nowMs)) comparison.changed++;
      const member = node.table.byId.get(update.id);
      if (member === undefined) continue;
      comparison.seen.add(member);
      if (member === node.self) {
        if (recordVersion > member.recordVersion && hasSameIdentity(update, member))
          this.#events.earlierRunFound(nowMs);
      } else compareRecords(member, update, recordVersion, comparison);
    }
  }

  /** Notifies a member that a peer lists it as dead, so that it can refute the claim, and probes the member. */
  #checkDeath(member: Member, update: Update, nowMs: number): void {
    const node = this.#node;
    writeUpdateMessage(node.beginDatagram(), update);
    node.endDatagram(member.address, member.salt);
    this.#events.probeNow(member, nowMs);
  }
}

/** Notes which side has the newer service records of a member. The peer lists it as `update`, with `recordVersion`. */
function compareRecords(member: Member, update: Update, recordVersion: number, comparison: Comparison): void {
  if (!member.live || member.generation !== update.generation) return;
  member.listedVersion = Math.max(member.listedVersion, recordVersion);
  if (recordVersion > member.recordVersion) comparison.toPull.add(member);
  else if (recordVersion < member.recordVersion) comparison.toPush.add(member);
}

/** Whether the update predates the member's known state. Alive and suspect count as equal; gossip resolves them. */
function isOlder(update: Update, known: Member): boolean {
  if (update.generation !== known.generation) return update.generation < known.generation;
  if (update.incarnation !== known.incarnation) return update.incarnation < known.incarnation;
  return rankIgnoringSuspicion(update.rank) < rankIgnoringSuspicion(known.rank);
}

/** Whether a gossiped membership update has the same address and generation (restart counter) as `member`. */
function hasSameIdentity(update: Update, member: Member): boolean {
  return update.generation === member.generation && update.address === member.address;
}

function isDeathOf(update: Update, known: Member): boolean {
  return update.rank === Rank.dead && update.generation === known.generation;
}

function rankIgnoringSuspicion(rank: number): number {
  return rank === Rank.suspect ? Rank.alive : rank;
}
