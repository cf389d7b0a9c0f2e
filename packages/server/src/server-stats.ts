/** Result of `Server.stats`. */
export interface ServerStats {
  readonly id: string;
  readonly state: "open" | "draining" | "closed";
  readonly addresses: readonly string[];
  readonly connections: number;
  /** Running calls. */
  readonly inFlight: number;
  /** Calls that wait because too many are running. */
  readonly queued: number;
  readonly eventLoopDelayMs: number;
  /** Totals since the server was created. */
  readonly calls: {
    readonly started: number;
    readonly failed: number;
    readonly refused: number;
    readonly deadlinesExceeded: number;
  };
}
