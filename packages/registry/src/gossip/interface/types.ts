/**
 * The interface between the gossip core and its driver.
 *
 * The core is a state machine with no I/O, timers, clock or randomness of its own. The driver (UDP/TCP sockets, or a
 * simulation) calls `GossipCore`, and the core calls {@link GossipEffects}. The driver must:
 *
 * - Call `start(nowMs)` once its sockets are bound.
 * - Pass every datagram to `receive` and every stream message to `receiveStream`.
 * - Keep one timer, set to the latest `effects.wake`, and call `tick(nowMs)` when it fires. **After a stall it must
 *   read its sockets before calling `tick`**, or probes fail while their acks wait in the kernel.
 * - For `effects.stream(to, bytes, fresh)`, send `bytes` as one framed message. `to` is a `host:port`, or the key of an
 *   inbound connection that was passed to `receiveStream`; if that connection is gone, drop the message. For a
 *   `host:port`, reuse an open connection or connect. With `fresh`, always connect, and call `streamOpened(to)` on
 *   success. Call `streamFailed(to, reason)` if connecting fails, with "reset" if an open connection breaks.
 *
 * All times are milliseconds on one monotonic clock.
 */

/** The I/O that the core requests from its driver. Byte arrays are valid only during the call. */
export interface GossipEffects {
  /** Sends a datagram of at most 1,200 bytes. It may be lost. */
  datagram(to: string, bytes: Uint8Array): void;
  /** Sends a message over a stream. `to` is a `host:port` or a connection key; `fresh` forces a new connection. */
  stream(to: string, bytes: Uint8Array, fresh: boolean): void;
  /** Schedules the next `tick`, replacing any earlier request. */
  wake(atMs: number): void;
  /** Notifies the application of a gossip event: a change of members or of their instances, or a fault. */
  event(event: GossipEvent): void;
  /** Called once if other members keep suspecting this node while none of their pings arrives at its address. */
  unreachable?(): void;
}

/** A member is `dead` if peers declared it failed, and `left` if it left gracefully. */
export type MemberState = "alive" | "suspect" | "dead" | "left";

/** An immutable snapshot of a member's state, as seen by this node. */
export interface MemberView {
  readonly id: string;
  /** The `host:port` of the member's gossip sockets, for both UDP and TCP. */
  readonly address: string;
  /** A number that increases with each restart, by default the start time in ms. Compared before `incarnation`. */
  readonly generation: number;
  /** SWIM's incarnation number: the version of the member's state. Only the member raises it, to refute a suspicion. */
  readonly incarnation: number;
  readonly state: MemberState;
}

/** How a gossiped service record changed: written, deleted, or dropped as its cluster member left or failed. */
export type RecordChange = "put" | "removed" | "left" | "failed";

/** Events that the gossip protocol reports to the application: membership changes, record changes and faults. */
export type GossipEvent =
  /** A member appeared (`was` undefined) or changed state, incarnation or generation. */
  | { readonly type: "member"; readonly member: MemberView; readonly was: MemberState | undefined }
  /** A key-value record of member `owner` changed. `value` is set only for "put", and the listener may keep it. */
  | {
      readonly type: "record";
      readonly owner: string;
      readonly generation: number;
      readonly key: string;
      readonly value: Uint8Array | undefined;
      readonly change: RecordChange;
    }
  /** The first exchange of member lists, with the peer at `via`, has completed: this node has joined the cluster. */
  | { readonly type: "joined"; readonly via: string }
  /** A live process with the same id won the conflict (newer generation, else higher address). The core stopped. */
  | { readonly type: "conflict"; readonly winner: MemberView }
  /** Peers knew a higher generation (restart counter) for this member, as after a clock reset, so it raised its own. */
  | { readonly type: "generation"; readonly generation: number }
  /** A packet used an unknown key (`keyId` 0: unencrypted), or a peer lacks this node's key. At most once a second. */
  | { readonly type: "keyMismatch"; readonly from: string; readonly keyId: number }
  /** A packet came from another cluster. At most once per second. */
  | { readonly type: "clusterMismatch"; readonly from: string }
  /** The member acks over TCP but not UDP, so UDP is blocked or lossy. At most once per member per minute. */
  | { readonly type: "datagramsLost"; readonly member: MemberView }
  /** The announcement that this node is leaving the cluster has spread far enough for the process to exit. */
  | { readonly type: "left" };

/** Why a stream failed: connection refused, an open connection broke, or the peer was unreachable. */
export type StreamFailure = "refused" | "reset" | "unreachable";

/** Counters of the gossip protocol's traffic and failure detection since this node started. */
export interface GossipStats {
  datagramsSent: number;
  datagramBytesSent: number;
  streamMessagesSent: number;
  streamBytesSent: number;
  /** Packets dropped because they were malformed, of another cluster, not authentic or replayed. */
  packetsDropped: number;
  probes: number;
  probesFailed: number;
  suspicions: number;
  refutations: number;
  confirmations: number;
  deathsAnnounced: number;
  syncs: number;
}
