/** Result of `Server.stats`. */
export interface ServerStats {
  readonly id: string;
  readonly state: "open" | "draining" | "closed";
  readonly addresses: readonly string[];
  readonly connections: number;
  /** Number of calls that are running. */
  readonly inFlight: number;
  /** Number of calls that are queued because the server is at its concurrency limit or its event loop is busy. */
  readonly queued: number;
  readonly eventLoopDelayMs: number;
  /** Counts of calls by outcome since the server was created. */
  readonly calls: {
    readonly started: number;
    readonly failed: number;
    readonly refused: number;
    readonly deadlinesExceeded: number;
  };
}
