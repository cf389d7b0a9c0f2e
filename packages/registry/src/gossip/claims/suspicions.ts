/**
 * Decides whether an unresponsive member is dead: first a suspicion, then a confirmation by peers. A member's accusers
 * are the members whose own probes of it failed.
 *
 * alive → suspect (accused) → confirming (timeout) → dead (reached by no peer). A refutation returns the member to
 * alive, and a response during confirmation returns it to suspect.
 *
 * Differences from SWIM and Lifeguard:
 *
 * - Before declaring a member dead, this node queries peers and pings the member once more, over streams.
 * - Accusers confirm first; members that only heard of the suspicion wait longer.
 * - A member whose kernel accepts a stream but does not respond is frozen, not dead, and gets more time. So does every
 *   member while this node receives no packets at all.
 * - If the member's host refuses connections from two members, the process has exited and is declared dead at once.
 */
import type { Reader } from "../wire/bytes.ts";
import { Deadline } from "../node/deadline.ts";
import type { Member } from "../node/members.ts";
import { Rank, MessageType, beginMessage, endMessage, writeTag } from "../wire/messages.ts";
import { suspicionMinMs, suspicionTimeoutMs } from "../interface/config.ts";
import type { Node } from "../node/node.ts";
import type { Pinger } from "../probes/pinger.ts";
import type { Packet } from "../wire/packet.ts";

/** Peer responses required before a member is declared dead, if the cluster is large enough. */
const wantedAnswers = 2;
/** Fraction of `confirmTimeoutMs` after which a peer asked to check a suspect member reports it as unreachable. */
const answerFraction = 0.6;
/** Fraction of `confirmTimeoutMs` after which a peer that was asked to check a suspect member pings it again. */
const secondPingFraction = 0.2;
/** Maximum number of suspect members that this node pings concurrently at the request of peers. */
const maxChecksForPeers = 256;

/** The result of a peer's check of a suspect member. */
const CheckResult = { unreached: 0, reached: 1, refused: 2 } as const;

/** State of the last check before a suspect member is declared dead: this node pings it and asks peers to do so too. */
interface Confirmation {
  readonly sequence: number;
  readonly generation: number;
  /** Whether a refused TCP connection, rather than the suspicion timeout, started this check of the suspect member. */
  readonly urgent: boolean;
  /** Ids of the peers that were asked to ping the suspect member. */
  readonly asked: Set<string>;
  readonly deadline: Deadline;
  readonly startMs: number;
  round: number;
  pendingAnswers: number;
  answers: number;
  /** Number of peers that reported that the suspect member's host refused their TCP connection. */
  refusals: number;
  /** Whether the suspect member's host refused a TCP connection from this node, a sign that its process has exited. */
  refusedHere: boolean;
  /** Whether the suspect's host accepted a new TCP connection from this node, so the process may only be paused. */
  streamAccepted: boolean;
}

export interface SuspicionEvents {
  /** Called after this node marked a member suspect or dead. `was` is the previous state, as a `Rank` value. */
  changed(member: Member, was: number): void;
}

export class Suspicions {
  readonly #node: Node;
  readonly #pinger: Pinger;
  readonly #events: SuspicionEvents;
  readonly #confirmations = new Map<Member, Confirmation>();
  readonly #bySequence = new Map<number, Member>();
  #checksForPeers = 0;

  constructor(node: Node, pinger: Pinger, events: SuspicionEvents) {
    this.#node = node;
    this.#pinger = pinger;
    this.#events = events;
  }

  /** Marks a member as suspect after this node's probe failed. `refused`: its host refused a TCP connection. */
  accuse(member: Member, refused: boolean, nowMs: number): void {
    const node = this.#node;
    if (member.rank === Rank.alive) {
      node.table.setRank(member, Rank.suspect, nowMs);
      this.start(member, node.self.idHash, nowMs);
      this.#events.changed(member, Rank.alive);
      node.gossipMember(member);
    } else {
      this.addAccuser(member, node.self.idHash, nowMs, () => node.gossipMember(member));
    }
    if (refused && !this.#confirmations.has(member)) this.#startConfirmation(member, true, nowMs);
  }

  /** Starts the suspicion timer for a newly suspect member. `accuser` is the id hash of the accusing member. */
  start(member: Member, accuser: number, nowMs: number): void {
    const node = this.#node;
    node.stats.suspicions++;
    this.clear(member);
    member.suspicion = {
      startMs: nowMs,
      accusers: [accuser],
      byThisNode: accuser === node.self.idHash,
      deadline: new Deadline((at) => this.#onTimeout(member, at), true),
    };
    this.#schedule(member, nowMs);
  }

  /**
   * Records that one more member (`accuser`, a hash of its id) suspects `member` of having failed. Calls
   * `shouldBroadcast` if the cluster should hear of the additional suspicion.
   */
  addAccuser(member: Member, accuser: number, nowMs: number, shouldBroadcast: () => void): void {
    const suspicion = member.suspicion;
    if (suspicion === undefined || suspicion.accusers.includes(accuser)) return;
    if (suspicion.accusers.length <= this.#node.timing.suspicionConfirmations) {
      suspicion.accusers.push(accuser);
      shouldBroadcast();
    }
    if (accuser === this.#node.self.idHash) suspicion.byThisNode = true;
    if (!this.#confirmations.has(member)) this.#schedule(member, nowMs);
  }

  /** Ends the suspicion: the member has refuted it, is declared dead, or is forgotten. */
  clear(member: Member): void {
    this.#endConfirmation(member);
    if (member.suspicion === undefined) return;
    this.#node.heap.cancel(member.suspicion.deadline);
    member.suspicion = undefined;
  }

  #schedule(member: Member, nowMs: number): void {
    const node = this.#node;
    const suspicion = member.suspicion;
    if (suspicion === undefined || node.observer) return;
    const timeout = suspicionTimeoutMs(node.timing, node.table.live.length, suspicion.accusers.length - 1);
    const grace = suspicion.byThisNode ? 0 : node.timing.witnessGraceMs;
    node.heap.set(suspicion.deadline, Math.max(nowMs, suspicion.startMs + timeout + grace));
  }

  #onTimeout(member: Member, nowMs: number): void {
    if (member.rank !== Rank.suspect) return;
    if (this.#node.timing.confirmBeforeKill) this.#startConfirmation(member, false, nowMs);
    else this.#declareDead(member, nowMs);
  }

  #startConfirmation(member: Member, urgent: boolean, nowMs: number): void {
    const node = this.#node;
    node.stats.confirmations++;
    const sequence = node.nextSequence();
    const confirmation: Confirmation = {
      sequence,
      generation: member.generation,
      urgent,
      asked: new Set(),
      deadline: new Deadline((at) => this.#onAnswersDue(member, confirmation, at), true),
      startMs: nowMs,
      round: 1,
      pendingAnswers: 0,
      answers: 0,
      refusals: 0,
      refusedHere: urgent,
      streamAccepted: false,
    };
    this.#confirmations.set(member, confirmation);
    this.#bySequence.set(sequence, member);
    if (member.suspicion !== undefined) node.heap.cancel(member.suspicion.deadline);
    this.#pinger.awaitAnswer(sequence, {
      member,
      onAnswer: (_byStream, at) => this.#restartSuspicion(member, confirmation, at),
    });
    node.heap.set(confirmation.deadline, nowMs + node.timing.confirmTimeoutMs);
    this.#pinger.ping(member, sequence);
    if (!urgent && node.timing.streamPing) {
      this.#pinger.streamPing(member, sequence, true);
      this.#pinger.addStreamListener(member.address, {
        onOpened: () => {
          confirmation.streamAccepted = true;
        },
        onFailed: (reason, at) => {
          if (reason !== "refused") return;
          confirmation.refusedHere = true;
          this.#checkAnswers(member, confirmation, at);
        },
      });
    }
    this.#queryPeers(member, confirmation);
  }

  /** Asks peers that were not asked yet, over TCP, to ping the suspect member and report the result. */
  #queryPeers(member: Member, confirmation: Confirmation): void {
    const node = this.#node;
    const peers = node.pickMembers(
      node.timing.confirmPeers,
      (peer) => peer === member || peer.rank !== Rank.alive || confirmation.asked.has(peer.id),
    );
    confirmation.pendingAnswers += peers.length;
    for (const peer of peers) {
      confirmation.asked.add(peer.id);
      const writer = node.beginStream();
      node.writeMember(writer, member);
      const start = beginMessage(writer, MessageType.confirm);
      writer.u32(confirmation.sequence);
      writer.u8(confirmation.refusedHere ? 1 : 0);
      writer.u16(node.timing.confirmTimeoutMs);
      writeTag(writer, member);
      endMessage(writer, start);
      node.endStream(peer.address, peer.salt, false);
    }
  }

  /** Handles a peer's report on whether it reached a suspect. Newer state in the same packet is already applied. */
  onConfirmReply(reader: Reader, nowMs: number): void {
    const sequence = reader.u32();
    const finding = reader.u8();
    const member = this.#bySequence.get(sequence);
    const confirmation = member === undefined ? undefined : this.#confirmations.get(member);
    if (!reader.ok || member === undefined || confirmation === undefined) return;
    if (finding === CheckResult.reached) {
      this.#restartSuspicion(member, confirmation, nowMs);
      return;
    }
    confirmation.pendingAnswers--;
    confirmation.answers++;
    if (finding === CheckResult.refused) confirmation.refusals++;
    this.#checkAnswers(member, confirmation, nowMs);
  }

  #checkAnswers(member: Member, confirmation: Confirmation, nowMs: number): void {
    if (this.#confirmations.get(member) !== confirmation) return;
    if (confirmation.refusedHere && confirmation.refusals > 0) this.#declareDead(member, nowMs);
    else if (confirmation.pendingAnswers <= 0 && confirmation.answers > 0 && !confirmation.urgent)
      this.#onAnswersDue(member, confirmation, nowMs);
  }

  #onAnswersDue(member: Member, confirmation: Confirmation, nowMs: number): void {
    const node = this.#node;
    const suspicion = member.suspicion;
    if (
      this.#confirmations.get(member) !== confirmation ||
      suspicion === undefined ||
      member.rank !== Rank.suspect ||
      member.generation !== confirmation.generation
    ) {
      this.#endConfirmation(member);
      return;
    }
    if (confirmation.urgent) {
      // No peer was refused, so the refusal is inconclusive. The normal suspicion timeout applies.
      const alone = node.table.live.length <= 2;
      this.#endConfirmation(member);
      if (alone) this.#declareDead(member, nowMs);
      else this.#schedule(member, nowMs);
      return;
    }
    const mayLive = confirmation.streamAccepted || this.#isIsolated(confirmation);
    if (mayLive && nowMs - suspicion.startMs < node.timing.frozenTimeoutMs) {
      this.#endConfirmation(member);
      node.heap.set(suspicion.deadline, nowMs + suspicionMinMs(node.timing, node.table.live.length));
      return;
    }
    const wanted = Math.min(wantedAnswers, node.table.live.length - 2);
    if (confirmation.answers < wanted && confirmation.round < node.timing.confirmRounds) {
      confirmation.round++;
      this.#queryPeers(member, confirmation);
      node.heap.set(confirmation.deadline, nowMs + node.timing.confirmTimeoutMs);
      return;
    }
    this.#declareDead(member, nowMs);
  }

  /** Whether this node is probably cut off: it received nothing, not even a refusal, while checking a suspect. */
  #isIsolated({ refusedHere, startMs, round }: Confirmation): boolean {
    const { lastReceivedMs, table, timing } = this.#node;
    return !refusedHere && lastReceivedMs < startMs && table.live.length > 2 && round >= timing.confirmRounds;
  }

  /** Restarts the suspicion after the member responded, and pings the member so that it can refute. */
  #restartSuspicion(member: Member, confirmation: Confirmation, nowMs: number): void {
    if (this.#confirmations.get(member) !== confirmation) return;
    this.#endConfirmation(member);
    const suspicion = member.suspicion;
    if (suspicion === undefined || member.rank !== Rank.suspect) return;
    suspicion.startMs = nowMs;
    suspicion.accusers.length = 1;
    this.#schedule(member, nowMs);
    this.#pinger.streamPing(member, this.#node.nextSequence(), false);
  }

  #endConfirmation(member: Member): void {
    const confirmation = this.#confirmations.get(member);
    if (confirmation === undefined) return;
    this.#confirmations.delete(member);
    this.#bySequence.delete(confirmation.sequence);
    this.#pinger.stopAwaiting(confirmation.sequence);
    this.#node.heap.cancel(confirmation.deadline);
  }

  #declareDead(member: Member, nowMs: number): void {
    const node = this.#node;
    this.clear(member);
    node.stats.deathsAnnounced++;
    node.table.setRank(member, Rank.dead, nowMs);
    this.#events.changed(member, Rank.suspect);
    node.gossipMember(member);
  }

  /** Handles a peer's request to check a suspect member: pings it, and replies with the result and its known state. */
  onConfirm(reader: Reader, { from, salt, nowMs }: Packet): void {
    const node = this.#node;
    const sequence = reader.u32();
    const urgent = reader.u8() === 1;
    const timeoutMs = reader.u16();
    const tagHigh = reader.i32();
    const tagLow = reader.i32();
    if (!reader.ok || node.observer) return;
    const member = node.table.byTag(tagHigh, tagLow);
    if (member === undefined || member === node.self || !member.live || this.#checksForPeers >= maxChecksForPeers) {
      this.#reply(member, sequence, member === node.self ? CheckResult.reached : CheckResult.unreached, from, salt);
      return;
    }
    this.#checkForPeer(member, urgent, timeoutMs, nowMs, (finding) =>
      this.#reply(member, sequence, finding, from, salt),
    );
  }

  /** Pings a suspect member on a peer's behalf, and calls `answer` with the result. `urgent` also pings over TCP. */
  #checkForPeer(
    member: Member,
    urgent: boolean,
    timeoutMs: number,
    nowMs: number,
    answer: (finding: number) => void,
  ): void {
    const node = this.#node;
    const pinger = this.#pinger;
    const incarnation = member.incarnation;
    const generation = member.generation;
    const sequence = node.nextSequence();
    const endMs = nowMs + timeoutMs * answerFraction;
    let refused = false;
    let ended = false;
    this.#checksForPeers++;
    const end = (finding: number): void => {
      if (ended) return;
      ended = true;
      this.#checksForPeers--;
      pinger.stopAwaiting(sequence);
      node.heap.cancel(deadline);
      answer(finding);
    };
    const deadline = new Deadline((at) => {
      const known = member.generation !== generation || member.incarnation !== incarnation || !member.live;
      if (refused) end(CheckResult.refused);
      else if (known || at >= endMs) end(CheckResult.unreached);
      else {
        pinger.ping(member, sequence);
        node.heap.set(deadline, endMs);
      }
    }, false);
    pinger.awaitAnswer(sequence, { member, onAnswer: () => end(CheckResult.reached) });
    pinger.ping(member, sequence);
    if (urgent) {
      pinger.streamPing(member, sequence, true);
      pinger.addStreamListener(member.address, {
        onOpened: () => {},
        onFailed: (reason, at) => {
          if (reason !== "refused" || ended) return;
          refused = true;
          node.heap.set(deadline, Math.min(endMs, at + node.timing.refusedWaitMs));
        },
      });
    }
    node.heap.set(deadline, Math.min(endMs, nowMs + timeoutMs * secondPingFraction));
  }

  #reply(
    member: Member | undefined,
    sequence: number,
    finding: number,
    to: string,
    salt: Uint8Array | undefined,
  ): void {
    const node = this.#node;
    const writer = node.beginStream();
    if (member !== undefined) node.writeMember(writer, member);
    const start = beginMessage(writer, MessageType.confirmReply);
    writer.u32(sequence);
    writer.u8(finding);
    endMessage(writer, start);
    node.endStream(to, salt, false);
  }
}
