// What the client and the server of a transport have in common.
import type { Clock } from "../time/clock.ts";
import type { Random } from "../time/random.ts";
import type { SessionLimits } from "./limits.ts";

/** Options common to clients and servers. */
export interface EndOptions {
  readonly clock: Clock;
  readonly random: Random;
  readonly limits: SessionLimits;
}

/** The load that a server reports. */
export interface LoadReport {
  /** Mean delay of the server's event loop in the last second, in milliseconds. */
  readonly eventLoopDelayMs: number;
  /** Number of calls that are running or queued on the server. */
  readonly inFlight: number;
}

/** Identity of a server process. A restart changes the generation. */
export interface ServerIdentity {
  readonly id: string;
  readonly generation: string;
}

/**
 * Marks an attempt of a `once` call that follows one that may have run, and says where that was: in the process that
 * gets this attempt, or in any process. A server that cannot detect the duplicate rejects the attempt.
 */
export type RetryMark = "same-process" | "any-process";
