import { formatAddress, nodeAead } from "@pipit/core/internal";
import type { Random } from "@pipit/core";
import type { Clock } from "../system/clock.ts";
import { defaultTiming, type GossipConfig, type GossipTiming, maxStreamBytes } from "../gossip/interface/config.ts";
import { GossipCore } from "../gossip/core.ts";
import type { GossipEvent } from "../gossip/interface/types.ts";
import { afterReads } from "../system/system-clock.ts";
import { type DatagramSocket, openDatagramSocket } from "./datagram-socket.ts";
import { GossipStreams } from "./gossip-streams.ts";

/** With port 0, the maximum number of attempts to find a port that is free for both TCP and UDP. */
const maxPortTries = 16;
/** The dynamic port range of RFC 6335, section 6. */
const dynamicPorts = { first: 49_152, count: 16_384 };
/** A timer this many ms late indicates an event loop stall, after which sockets may hold many unread packets. */
const stallMs = 50;
/** Minimum interval between `onStall` calls. Stalls are frequent on a busy machine. */
const stallReportPeriodMs = 1_000;
/** Most rounds of socket reads after an event loop stall. At about 32 datagrams each, they drain a full buffer. */
const maxReadPasses = 64;

/** Options of {@link GossipNode}. */
export interface GossipNodeOptions {
  readonly id: string;
  /** Address to bind, an IP address. */
  readonly host: string;
  /** Port to bind for both UDP and TCP; 0 for any free port. */
  readonly port: number;
  /** IP address advertised to other members. */
  readonly advertise: string;
  readonly generation: number;
  readonly cluster: string | undefined;
  readonly keys: readonly Uint8Array[] | undefined;
  readonly member: boolean;
  readonly timing: Partial<GossipTiming> | undefined;
  readonly clock: Clock;
  readonly random: Random;
  /** Receives the gossip state machine's events synchronously. Must not call back into the state machine. */
  readonly onEvent: (event: GossipEvent) => void;
  /** Reports an event loop stall longer than the ack timeout. Called at most once per second. */
  readonly onStall: (lateMs: number) => void;
  /** Called once if other members cannot reach this node at the `host:port` that it advertises. */
  readonly onUnreachable: (address: string) => void;
  /** Called when the gossip protocol has handled an input and delivered its events, so calling it again is safe. */
  readonly onSettled: () => void;
}

/** Runs the gossip state machine (`GossipCore`) on real UDP and TCP sockets and a timer. See `GossipEffects`. */
export class GossipNode {
  readonly #options: GossipNodeOptions;
  #core: GossipCore | undefined;
  #datagrams: DatagramSocket | undefined;
  #streams: GossipStreams;
  #port = 0;
  #closed = false;
  #receivedCount = 0;
  #wakeAtMs = Number.POSITIVE_INFINITY;
  #timerAtMs = Number.POSITIVE_INFINITY;
  #cancelTimer: (() => void) | undefined;
  #reading = false;
  #stallReportedMs = Number.NEGATIVE_INFINITY;

  constructor(options: GossipNodeOptions) {
    this.#options = options;
    this.#streams = this.#createStreams();
  }

  /** The port that was bound. */
  get port(): number {
    return this.#port;
  }

  /** Number of open TCP connections to and from gossip peers. */
  get connectionCount(): number {
    return this.#streams.connectionCount;
  }

  /**
   * Binds a port for UDP and TCP, and starts a gossip core.
   *
   * @throws Error of the system if the port cannot be bound. No socket stays open then.
   */
  async open(): Promise<void> {
    await this.#bind();
    const { id, advertise, generation, cluster, keys, member, timing, random, clock } = this.#options;
    const config: GossipConfig = {
      id,
      address: formatAddress(advertise, this.#port),
      generation,
      cluster,
      member,
      timing,
      ...(keys !== undefined && { keys, aead: nodeAead("gossip") }),
    };
    this.#core = new GossipCore(config, random, {
      datagram: (to, bytes) => this.#datagrams?.send(to, bytes),
      stream: (to, bytes, fresh) => this.#streams.send(to, bytes, fresh),
      wake: (atMs) => {
        this.#wakeAtMs = atMs;
      },
      event: (event) => this.#options.onEvent(this.#withAddress(event)),
      unreachable: () => this.#options.onUnreachable(config.address),
    });
    this.#core.start(clock.now());
    this.#afterRun();
  }

  /** Calls `use` with the gossip state machine and the time. Resulting events are delivered before `run` returns. */
  run<T>(use: (core: GossipCore, nowMs: number) => T): T {
    try {
      return use(this.#core as GossipCore, this.#options.clock.now());
    } finally {
      this.#afterRun();
    }
  }

  /** Closes the sockets immediately, without a leave message. Idempotent. */
  async close(): Promise<void> {
    this.#closed = true;
    this.#cancelTimer?.();
    this.#datagrams?.close();
    await this.#streams.close();
  }

  /** Replaces the connection key (such as "#7") in a key or cluster mismatch event with the peer's `host:port`. */
  #withAddress(event: GossipEvent): GossipEvent {
    if (event.type !== "keyMismatch" && event.type !== "clusterMismatch") return event;
    const from = this.#streams.remoteAddress(event.from);
    return from === undefined ? event : { ...event, from };
  }

  async #bind(): Promise<void> {
    const { host, port, random } = this.#options;
    let candidate = port;
    for (let tries = 1; ; tries += 1) {
      try {
        this.#port = await this.#streams.listen(candidate, host);
        this.#datagrams = await openDatagramSocket(this.#port, host, (from, bytes) => {
          this.#receive((core, nowMs) => core.receive(from, bytes, nowMs));
        });
        return;
      } catch (error) {
        await this.#streams.close();
        const { code } = error as { readonly code?: string };
        const isTaken = code === "EADDRINUSE" || code === "EACCES";
        if (port !== 0 || !isTaken || tries === maxPortTries) throw bindError(error, host, port);
        // Windows reserves blocks of a hundred ports, and assigns ports in sequence: its next choice would fail too.
        candidate = code === "EACCES" ? dynamicPorts.first + (random.u32() % dynamicPorts.count) : 0;
        this.#streams = this.#createStreams();
      }
    }
  }

  #createStreams(): GossipStreams {
    return new GossipStreams({
      clock: this.#options.clock,
      maxFrameBytes: maxStreamBytes,
      onMessage: (from, bytes) => this.#receive((core, nowMs) => core.receiveStream(from, bytes, nowMs)),
      onOpened: (to) => this.#receive((core, nowMs) => core.streamOpened(to, nowMs)),
      onFailed: (to, reason) => this.#receive((core, nowMs) => core.streamFailed(to, reason, nowMs)),
    });
  }

  #receive(use: (core: GossipCore, nowMs: number) => void): void {
    if (this.#closed || this.#core === undefined) return;
    this.#receivedCount += 1;
    this.run(use);
  }

  #afterRun(): void {
    this.#options.onSettled();
    this.#setTimer();
  }

  /**
   * Sets the timer for the gossip state machine's next `tick`. The requested time changes on nearly every packet, so a
   * timer that is set too early is left running and rescheduled when it fires.
   */
  #setTimer(): void {
    if (this.#closed || this.#reading || this.#wakeAtMs >= this.#timerAtMs) return;
    this.#cancelTimer?.();
    this.#timerAtMs = this.#wakeAtMs;
    const waitMs = Math.max(0, this.#wakeAtMs - this.#options.clock.now());
    this.#cancelTimer = this.#options.clock.after(waitMs, () => this.#onTimer());
  }

  #onTimer(): void {
    const lateMs = this.#options.clock.now() - this.#timerAtMs;
    this.#timerAtMs = Number.POSITIVE_INFINITY;
    if (this.#options.clock.now() < this.#wakeAtMs) return this.#setTimer();
    this.#reportStall(lateMs);
    // Node runs timers before socket I/O. Read the sockets before `tick`, or a probe whose ack arrived in time would
    // fail. One pass is normally enough; after a stall, read until the sockets are drained.
    this.#reading = true;
    let passes = lateMs >= stallMs ? maxReadPasses : 1;
    let receivedBefore = -1;
    const pass = (): void => {
      if (this.#closed) return;
      passes -= 1;
      if (receivedBefore === this.#receivedCount) passes = 0;
      receivedBefore = this.#receivedCount;
      if (passes > 0) return afterReads(pass);
      this.#reading = false;
      this.#wakeAtMs = Number.POSITIVE_INFINITY; // `tick` always asks for the next time
      this.run((core, nowMs) => core.tick(nowMs));
    };
    afterReads(pass);
  }

  #reportStall(lateMs: number): void {
    const { timing, clock, onStall } = this.#options;
    const nowMs = clock.now();
    if (lateMs <= (timing?.ackTimeoutMs ?? defaultTiming.ackTimeoutMs)) return;
    if (nowMs - this.#stallReportedMs < stallReportPeriodMs) return;
    this.#stallReportedMs = nowMs;
    onStall(lateMs);
  }
}

/** Text with the cause and remedy for each system error code that binding a port can produce. */
const reasons: Readonly<Record<string, string>> = {
  EADDRINUSE: "the UDP or TCP port is already in use; choose another port, or 0 for any free port",
  EADDRNOTAVAIL: "the address is not local; bind a local address, or 0.0.0.0 with the reachable address in `advertise`",
  EACCES: "permission denied; choose a port above 1023 that the system has not reserved",
};

/** Adds an explanation to a bind error and keeps its `code`. Returns other errors unchanged. */
function bindError(error: unknown, host: string, port: number): unknown {
  const { code } = error as { readonly code?: string };
  const reason = code === undefined ? undefined : reasons[code];
  if (reason === undefined) return error;
  return Object.assign(new Error(`Cannot open gossip on ${formatAddress(host, port)}: ${reason}`, { cause: error }), {
    code,
  });
}
