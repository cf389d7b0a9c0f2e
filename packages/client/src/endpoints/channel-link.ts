import type { ClientConnection, Clock, ConnectionHandler, Evidence, LoadReport, RpcError } from "@pipit/core";
import { uniform } from "@pipit/core/internal";
import type { EndpointChannel, EndpointChannelOptions } from "./endpoint-channel.ts";

/** Jitter of `maxAgeMs`, as a fraction either way, so that clients do not all reconnect at once. */
const ageJitter = 0.1;

/** How many times per `idleTimeoutMs` a connection is checked for idleness, so it closes at most a quarter late. */
const idleChecks = 4;

/** Forwards one connection's events to the channel, and enforces its maximum age and idle timeout. */
export class ChannelLink implements ConnectionHandler {
  readonly #channel: EndpointChannel;
  connection: ClientConnection | undefined;
  /** Cancels the maximum age timer, which would otherwise keep a closed connection in memory for minutes. */
  #cancelAge: (() => void) | undefined;
  #cancelIdleness: (() => void) | undefined;

  constructor(channel: EndpointChannel) {
    this.#channel = channel;
  }

  onReady(): void {
    if (this.connection !== undefined) this.#channel.linkReady(this.connection, this);
  }

  onLoad(load: LoadReport): void {
    this.#channel.linkLoad(load);
  }

  onRoom(): void {
    if (this.connection !== undefined) this.#channel.linkCapacity(this.connection);
  }

  onDraining(): void {
    if (this.connection !== undefined) this.#channel.linkDraining(this.connection);
  }

  onSilent(): void {
    if (this.connection !== undefined) this.#channel.linkExpired(this.connection, "silent");
  }

  onClosed(error: RpcError | undefined): void {
    this.#cancelAge?.();
    this.#cancelIdleness?.();
    this.#channel.linkClosed(this.connection, error);
  }

  /** Starts the timers that close a ready connection when it reaches its maximum age or idle timeout. */
  supervise(
    connection: ClientConnection,
    { clock, random, connection: options }: Pick<EndpointChannelOptions, "clock" | "random" | "connection">,
  ): void {
    const { maxAgeMs, idleTimeoutMs } = options;
    if (maxAgeMs !== Number.POSITIVE_INFINITY) {
      const ageMs = maxAgeMs * (1 + ageJitter * (2 * uniform(random) - 1));
      this.#cancelAge = clock.after(ageMs, () => this.#channel.linkExpired(connection), { background: true });
    }
    if (idleTimeoutMs !== Number.POSITIVE_INFINITY) this.#superviseIdleness(connection, clock, idleTimeoutMs);
  }

  #superviseIdleness(connection: ClientConnection, clock: Clock, timeoutMs: number): void {
    const countCalls = (): number => connection.callCount ?? this.#channel.callCount;
    let seen = countCalls();
    let lastReceivedAtMs = connection.receivedAtMs;
    let idleCount = 0;
    const intervalMs = timeoutMs / idleChecks;
    const check = (sinceMs: number): void => {
      // Calls may have gone to other connections of the endpoint.
      const isUnused =
        countCalls() === seen || (lastReceivedAtMs !== undefined && lastReceivedAtMs === connection.receivedAtMs);
      const isIdle = isUnused && connection.openCalls === 0;
      seen = countCalls();
      lastReceivedAtMs = connection.receivedAtMs;
      // In a process that was frozen, one check covers several intervals.
      idleCount = isIdle ? idleCount + Math.max(1, (clock.now() - sinceMs) / intervalMs) : 0;
      if (idleCount >= idleChecks) this.#channel.linkExpired(connection);
      else checkLater();
    };
    const checkLater = (): void => {
      const nowMs = clock.now();
      this.#cancelIdleness = clock.after(intervalMs, () => check(nowMs), { background: true });
    };
    checkLater();
  }
}

/** Classifies a failed connection attempt by its system error code. */
export function evidenceOf(error: RpcError): Evidence {
  const code = codeOf(error);
  if (error.code === "deadline_exceeded" || code === "ETIMEDOUT") return "timeout";
  return code === "ECONNRESET" ? "reset" : "refused";
}

/** Whether a connection attempt failed because nothing listens on the port or Unix socket. */
export function isRefusal(error: RpcError): boolean {
  const code = codeOf(error);
  return code === "ECONNREFUSED" || code === "ENOENT";
}

/** Returns the operating system's error code from the error's cause, such as `ECONNREFUSED`. */
function codeOf({ cause }: RpcError): unknown {
  return (cause as { readonly code?: unknown } | undefined)?.code;
}
