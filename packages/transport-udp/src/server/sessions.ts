import type { CallSource, StreamPeer } from "@pipit/core";
import { ReplayWindow } from "./replay-window.ts";
import type { SocketAddress } from "../sockets/sockets.ts";
import type { UdpServerCall } from "./call.ts";

/** The memory for the sessions of one port, with their open calls and stored responses. */
export const maxSessionBytes: number = 32 * 1024 * 1024;
/** Estimated sizes of the objects, in bytes. */
export const overheadBytes = { session: 1536, slot: 256, call: 512 } as const;
/** How long a silent client is remembered while there is room, in milliseconds. */
const idleMs = 120_000;

/** An address that a session's datagrams come from. */
export interface Path extends SocketAddress {
  readonly peer: StreamPeer;
  readonly token: bigint;
  /** The bytes that may still be sent here (RFC 9000, section 8). Infinity once the token has come back. */
  credit: number;
  /** The result of `authenticate`, if the server has that hook. */
  identity: Promise<unknown> | undefined;
}

/** The latest call in one of a client's slots, as in NFS 4.1 (RFC 8881, section 2.10.6). */
export interface Slot {
  sequence: number;
  call: UdpServerCall | undefined;
  /** The response, for a retransmitted request. */
  response: Uint8Array | undefined;
}

/** How far back a server would recognize a duplicate. It may have forgotten any call up to these times. */
interface Horizon {
  /** On the server's monotonic clock. */
  readonly seenAtMs: number;
  /** On the wall clock, as requests carry it. */
  readonly sentAtMs: number;
}

/** What a server remembers of one client connection. */
export class Session {
  readonly id: bigint;
  readonly horizon: Horizon;
  readonly source: CallSource = { running: 0 };
  readonly slots: Map<number, Slot> = new Map();
  readonly onewayWindow: ReplayWindow = new ReplayWindow();
  openCalls = 0;
  path: Path;
  /** Another address of the client, as after NAT rebinding. It replaces `path` when its token comes back. */
  candidate: Path | undefined = undefined;
  /** When the latest call was accepted, and the latest `sentAt` of all accepted calls. */
  seenAtMs: number = -Infinity;
  sentAtMs = 0;
  /** When the latest response was stored, unless the client has closed since. */
  answeredAtMs: number = -Infinity;
  /** When the session was last moved to the end of the eviction order. */
  usedAtMs: number;
  bytes = 0;

  constructor(id: bigint, path: Path, horizon: Horizon, nowMs: number) {
    this.id = id;
    this.path = path;
    this.horizon = horizon;
    this.usedAtMs = nowMs;
  }
}

/** The sessions of a port, in bounded memory. Forgetting one moves the horizon, so that its calls cannot run again. */
export class Sessions {
  /** Least recently used first. */
  readonly all: Map<bigint, Session> = new Map();
  #horizon: Horizon;
  #bytes = 0;

  /** @param start the time at which the server starts, since it knows nothing of earlier processes */
  constructor(start: Horizon) {
    this.#horizon = start;
  }

  get(id: bigint, nowMs: number): Session | undefined {
    const session = this.all.get(id);
    if (session !== undefined && nowMs - session.usedAtMs > 1000) this.#touch(session, nowMs);
    return session;
  }

  add(id: bigint, path: Path, nowMs: number): Session {
    const [oldest] = this.all.values();
    if (oldest?.openCalls === 0 && nowMs - oldest.usedAtMs > idleMs) this.#forget(oldest);
    const session = new Session(id, path, this.#horizon, nowMs);
    this.all.set(id, session);
    this.charge(session, overheadBytes.session);
    return session;
  }

  charge(session: Session, bytes: number): void {
    session.bytes += bytes;
    this.#bytes += bytes;
  }

  /** Forgets idle sessions until the rest fit. Returns false if they do not, because too many have open calls. */
  makeRoom(nowMs: number): boolean {
    for (let tries = 0; this.#bytes > maxSessionBytes && tries < 32; tries++) {
      const oldest = this.all.values().next().value as Session;
      if (oldest.openCalls === 0) this.#forget(oldest);
      else this.#touch(oldest, nowMs);
    }
    return this.#bytes <= maxSessionBytes;
  }

  #touch(session: Session, nowMs: number): void {
    session.usedAtMs = nowMs;
    this.all.delete(session.id);
    this.all.set(session.id, session);
  }

  #forget({ id, bytes, seenAtMs, sentAtMs }: Session): void {
    this.all.delete(id);
    this.#bytes -= bytes;
    const horizon = this.#horizon;
    this.#horizon = { seenAtMs: Math.max(horizon.seenAtMs, seenAtMs), sentAtMs: Math.max(horizon.sentAtMs, sentAtMs) };
  }
}
