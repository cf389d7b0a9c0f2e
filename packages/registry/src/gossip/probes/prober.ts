/**
 * The SWIM failure detector: probes one member per protocol period, and more on failure reports. If a direct ping times
 * out, it sends indirect pings (with Lifeguard's nacks) and a TCP fallback ping. A failed probe makes the member
 * suspect (`suspicions.ts`).
 */
import { Deadline } from "../node/deadline.ts";
import type { Reader, Writer } from "../wire/bytes.ts";
import type { Member } from "../node/members.ts";
import { Rank, MessageType, beginMessage, endMessage, writeTag } from "../wire/messages.ts";
import type { Node } from "../node/node.ts";
import type { Pinger, StreamListener } from "./pinger.ts";
import { ProbeOrder } from "./probe-order.ts";
import type { StreamFailure } from "../interface/types.ts";

/** Fraction of a probe's remaining time that a relaying peer waits for an ack, so that its nack arrives in time. */
const nackFraction = 0.8;
/** Number of consecutive probes acked only over TCP that triggers the `datagramsLost` event. */
const streamOnlyLimit = 3;
/** Minimum interval between `datagramsLost` events for one member. */
const warningPeriodMs = 60_000;
/** The network counts as lossy if more than this fraction of successful probes needed an indirect ping. */
const lossyFraction = 0.04;
const lossySmoothing = 1 / 16;

/** One probe of a member, from the first ping until an answer or its end. */
interface Probe {
  readonly member: Member;
  readonly sequence: number;
  readonly generation: number;
  readonly startMs: number;
  readonly endMs: number;
  /** Whether a failure report triggered the probe, which then pings over UDP and TCP simultaneously. */
  readonly isReported: boolean;
  /** Whether this probe is the single retry of a failed probe, which is made on a lossy network. */
  readonly isRetry: boolean;
  readonly deadline: Deadline;
  /** Number of peers that were asked to ping the probed member on this node's behalf (SWIM's indirect ping). */
  helpers: number;
  nacks: number;
  /** Whether the direct ping timed out, so that the probe fell back to pinging the member through other members. */
  indirect: boolean;
  /** Time at which the probed member's host refused a TCP connection; −1 if it has not. */
  refusedMs: number;
  streamListener: StreamListener | undefined;
}

export interface ProberEvents {
  /** A probe failed. `refused` is true if the member's host refused the TCP connection. */
  failed(member: Member, refused: boolean, nowMs: number): void;
}

export class Prober {
  readonly #node: Node;
  readonly #pinger: Pinger;
  readonly #events: ProberEvents;
  readonly #period: Deadline;
  readonly #order: ProbeOrder;
  readonly #probes = new Map<number, Probe>();
  /** Moving average of the fraction of successful probes that needed an indirect ping. */
  #indirectFraction = 0;

  constructor(node: Node, pinger: Pinger, events: ProberEvents) {
    this.#node = node;
    this.#pinger = pinger;
    this.#events = events;
    this.#order = new ProbeOrder((n) => node.randomBelow(n));
    this.#period = new Deadline((nowMs) => this.#onPeriod(nowMs), false);
  }

  start(nowMs: number): void {
    // At a random time, so that nodes that start together do not probe together.
    this.#node.heap.set(this.#period, nowMs + this.#node.randomBelow(this.#node.timing.probePeriodMs));
  }

  stop(): void {
    this.#node.heap.cancel(this.#period);
    for (const probe of this.#probes.values()) this.#endProbe(probe);
  }

  /** Adds a new live member to the probe order. */
  add(member: Member): void {
    if (member !== this.#node.self && !this.#node.observer) this.#order.add(member, this.#node.table.live.length);
  }

  #onPeriod(nowMs: number): void {
    const node = this.#node;
    const member = this.#order.next(node.table.live.length);
    if (member !== undefined) this.#probe(member, false, false, nowMs);
    node.heap.set(this.#period, nowMs + node.scaleByHealth(node.timing.probePeriodMs));
  }

  /** Probes a member immediately, also over TCP: a refused connection is stronger evidence than a missing ack. */
  probeNow(member: Member, nowMs: number): void {
    const node = this.#node;
    if (!member.live || member === node.self) return;
    const rareTimes = member.getRareTimes();
    if (nowMs - rareTimes.reportProbeMs < node.timing.reportIntervalMs) return;
    rareTimes.reportProbeMs = nowMs;
    this.#probe(member, true, false, nowMs);
  }

  #probe(member: Member, isReported: boolean, isRetry: boolean, nowMs: number): void {
    const node = this.#node;
    node.stats.probes++;
    const sequence = node.nextSequence();
    const probe: Probe = {
      member,
      sequence,
      generation: member.generation,
      startMs: nowMs,
      endMs: nowMs + node.scaleByHealth(node.timing.probeTimeoutMs),
      isReported,
      isRetry,
      deadline: new Deadline((at) => this.#onTimeout(probe, at), true),
      helpers: 0,
      nacks: 0,
      indirect: false,
      refusedMs: -1,
      streamListener: undefined,
    };
    this.#probes.set(sequence, probe);
    this.#pinger.awaitAnswer(sequence, { member, onAnswer: (byStream, at) => this.#onAnswer(probe, byStream, at) });
    this.#pinger.ping(member, sequence);
    if (isReported && node.timing.streamPing) {
      this.#pinger.streamPing(member, sequence, true);
      this.#listenForRefusal(probe);
    }
    node.heap.set(probe.deadline, nowMs + node.scaleByHealth(node.timing.ackTimeoutMs));
  }

  #listenForRefusal(probe: Probe): void {
    probe.streamListener = {
      onOpened: () => {},
      onFailed: (reason, at) => this.#onProbeStreamFailed(probe, reason, at),
    };
    this.#pinger.addStreamListener(probe.member.address, probe.streamListener);
  }

  #onProbeStreamFailed(probe: Probe, reason: StreamFailure, nowMs: number): void {
    if (reason !== "refused" || this.#probes.get(probe.sequence) !== probe) return;
    probe.refusedMs = nowMs;
    // A firewall may have refused the connection, so wait briefly for the UDP ack.
    const node = this.#node;
    const at = Math.max(nowMs, probe.startMs + node.timing.refusedWaitMs);
    if (at < probe.deadline.atMs) node.heap.set(probe.deadline, at);
  }

  #onAnswer(probe: Probe, byStream: boolean, nowMs: number): void {
    const node = this.#node;
    const member = probe.member;
    this.#endProbe(probe);
    node.adjustHealth(-1);
    this.#indirectFraction += ((probe.indirect ? 1 : 0) - this.#indirectFraction) * lossySmoothing;
    if (!byStream) {
      member.streamOnlyAnswers = 0;
      return;
    }
    // A reported member is pinged over UDP and TCP at once, so a faster TCP ack does not imply UDP loss.
    if (probe.isReported || ++member.streamOnlyAnswers < streamOnlyLimit) return;
    const rareTimes = member.getRareTimes();
    if (nowMs - rareTimes.datagramsLostMs < warningPeriodMs) return;
    rareTimes.datagramsLostMs = nowMs;
    node.effects.event({ type: "datagramsLost", member: member.view() });
  }

  #onTimeout(probe: Probe, nowMs: number): void {
    const node = this.#node;
    const member = probe.member;
    if (!member.live || member.generation !== probe.generation) {
      this.#endProbe(probe);
    } else if (probe.refusedMs >= 0 || (probe.indirect && nowMs >= probe.endMs)) {
      this.#endProbe(probe);
      // On a lossy network, retry once: one failure is weak evidence, and false suspicions load the cluster.
      if (
        node.timing.retryWhenLossy &&
        !probe.isRetry &&
        probe.refusedMs < 0 &&
        this.#indirectFraction > lossyFraction
      ) {
        this.#probe(member, probe.isReported, true, nowMs);
        return;
      }
      node.stats.probesFailed++;
      if (probe.refusedMs < 0) node.adjustHealth(probe.helpers > 0 ? probe.helpers - probe.nacks : 1);
      this.#events.failed(member, probe.refusedMs >= 0, nowMs);
    } else {
      this.#pingIndirectly(probe, nowMs);
    }
  }

  #pingIndirectly(probe: Probe, nowMs: number): void {
    const node = this.#node;
    const member = probe.member;
    probe.indirect = true;
    const endMs = Math.max(probe.endMs, nowMs + node.timing.ackTimeoutMs);
    const helpers = node.pickMembers(
      node.timing.indirectCount,
      (other) => other === member || other.rank !== Rank.alive,
    );
    for (const helper of helpers) {
      const writer = node.beginDatagram();
      this.#pinger.writeAccusation(writer, member);
      const start = beginMessage(writer, MessageType.pingRequest);
      writer.u32(probe.sequence);
      writeTag(writer, member);
      writeTag(writer, node.self);
      writer.u16(Math.min(0xffff, Math.round((endMs - nowMs) * nackFraction)));
      endMessage(writer, start);
      node.endDatagram(helper.address, helper.salt);
    }
    probe.helpers = helpers.length;
    // A second direct ping halves the false failures caused by packet loss.
    this.#pinger.ping(member, probe.sequence);
    if (node.timing.streamPing && !probe.isReported) {
      this.#pinger.streamPing(member, probe.sequence, false);
      this.#listenForRefusal(probe);
    }
    node.heap.set(probe.deadline, endMs);
  }

  #endProbe(probe: Probe): void {
    this.#probes.delete(probe.sequence);
    this.#pinger.stopAwaiting(probe.sequence);
    this.#node.heap.cancel(probe.deadline);
    if (probe.streamListener !== undefined)
      this.#pinger.removeStreamListener(probe.member.address, probe.streamListener);
  }

  onNack(reader: Reader): void {
    const probe = this.#probes.get(reader.u32());
    if (reader.ok && probe !== undefined) probe.nacks++;
  }

  /**
   * Rewrites the pending ping to the member identified by its encryption `salt`. Peers of an encrypted cluster ignore a
   * new sender's first request, as replay protection.
   */
  writePingAgain(writer: Writer, salt: Uint8Array): void {
    for (const { member, sequence } of this.#probes.values())
      if (member.salt === salt) return this.#pinger.writePing(writer, MessageType.ping, member, sequence);
  }
}
