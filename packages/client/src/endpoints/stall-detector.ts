import type { AsyncScope, ClientConnection, Clock } from "@pipit/core";

/** Interval between checks of the connections with open calls, in milliseconds. */
const lookEveryMs = 500;
/** Delay before checking a connection that replaces a stalled one, in milliseconds: enough for the server's preface. */
const lookAgainMs = 100;
/** Consecutive checks without incoming data before the server is pinged. */
const looksUntilAsked = 2;
/** Consecutive checks without incoming data before a pinged connection counts as stalled: 2 to 2.5 s. */
const looksUntilSilent = 5;
/** Consecutive quiet checks before a connection without ping support is suspect. Its handlers may just be slow. */
const looksUntilDoubted = 10;
/** Checks without a new call before the detector stops and leaves the connection to keepalive. */
const looksPerCall = 24;

/** Stall detection state of one connection. */
export interface Listening {
  /** Activity marker: changes whenever data arrives from the server. */
  sign: number;
  /** Checks with open calls since the last activity. */
  quietLooks: number;
  /** Whether the server was pinged since the last activity. */
  isAsked: boolean;
  /**
   * Whether the server has ever responded on this connection. The kernel also accepts connections for a frozen process.
   */
  isProven: boolean;
  /** Whether calls were hedged because of a stall, or would be if another connection were available. */
  isDoubted: boolean;
}

/** The state of a connection at one check. */
export interface Seen {
  readonly sign: number;
  readonly isBusy: boolean;
  /** Pings the server. Returns false if the connection cannot send a ping. */
  readonly ask: () => boolean;
}

/** Applies one check to a connection's state. Counts checks rather than time, so a local stall counts only once. */
export function listenTo(known: Listening, { sign, isBusy, ask }: Seen): void {
  if (sign !== known.sign) {
    Object.assign(known, { sign, quietLooks: 0, isAsked: false, isProven: true, isDoubted: false });
    return;
  }
  if (isBusy) known.quietLooks++;
  else if (!isSilent(known)) known.quietLooks = 0;
  if (isBusy && known.quietLooks === looksUntilAsked) known.isAsked = ask();
}

/** Whether the server has failed to answer a ping in time. */
export function isSilent({ isAsked, quietLooks }: Listening): boolean {
  return isAsked && quietLooks >= looksUntilSilent;
}

/** The endpoint whose connections a {@link StallDetector} monitors. */
export interface SilentEndpoint {
  /** @internal Active and draining connections. */
  readonly openConnections: readonly ClientConnection[];
  /** Total attempts sent to the endpoint. `answerCount` is the total of answered attempts. */
  readonly callCount: number;
  /** @internal */
  readonly answerCount: number;
  /** @internal Called when the detector's `isUnresponsive` changes. */
  onMute(): void;
  /**
   * @internal Called at each check while this connection is stalled.
   *
   * @param waitedMs undefined after an unanswered ping. Otherwise only calls that have waited this long count
   * @returns whether there are calls that should be hedged
   */
  onSilent(connection: ClientConnection, waitedMs: number | undefined): boolean;
  /** @internal Called when a suspect connection receives data again. */
  onAwake(connection: ClientConnection): void;
}

/** Shared by all stopped detectors, since most endpoints are idle. */
const nobody: Map<ClientConnection, Listening> = new Map();

/**
 * Detects within 3 s that a connection with open calls has stalled. That is too early to close it, since a garbage
 * collection pause can last as long, but idempotent calls can be hedged.
 *
 * One timer checks all connections of an endpoint, and runs only while calls are open, so there is no cost per call.
 */
export class SilenceWatch {
  /** Whether a connection is stalled, and the server has not responded on any other connection. */
  isMute = false;
  isRunning = false;
  readonly #endpoint: SilentEndpoint;
  readonly #clock: Clock;
  readonly #home: AsyncScope;
  #known = nobody;
  #callCount = 0;
  #looksSinceCall = 0;
  /** Multiplier of the threshold. Doubles when a server without ping support turns out to be merely slow. */
  #patience = 1;
  #cancelLook = (): void => {};

  constructor(endpoint: SilentEndpoint, clock: Clock, home: AsyncScope) {
    this.#endpoint = endpoint;
    this.#clock = clock;
    this.#home = home;
  }

  /** Starts monitoring after a call was sent. */
  start(): void {
    this.isRunning = true;
    this.#known = new Map();
    for (const connection of this.#endpoint.openConnections) this.#get(connection, true);
    this.#lookAfter(lookEveryMs);
  }

  /** Monitors an additional connection that became ready. */
  add(connection: ClientConnection): void {
    if (!this.isRunning) return;
    // A protocol without pings may send nothing before the first reply.
    this.#get(connection, connection.ping === undefined);
    if ([...this.#known.values()].some(({ isDoubted }) => isDoubted)) this.#lookAfter(lookAgainMs);
  }

  /** Whether this connection is suspected of having stalled. */
  doubts(connection: ClientConnection): boolean {
    return this.#known.get(connection)?.isDoubted === true;
  }

  #get(connection: ClientConnection, isProven: boolean): Listening {
    let known = this.#known.get(connection);
    if (known === undefined) {
      const sign = this.#signOf(connection);
      known = { sign, quietLooks: 0, isAsked: false, isProven: isProven || sign > 0, isDoubted: false };
      this.#known.set(connection, known);
    }
    return known;
  }

  #signOf({ receivedAtMs }: ClientConnection): number {
    return receivedAtMs ?? this.#endpoint.answerCount;
  }

  #lookAfter(delayMs: number): void {
    this.#cancelLook();
    // Timers run before socket reads, so after a local stall a response may be unread. Check one turn later.
    this.#setTimer(delayMs, () => this.#setTimer(0, () => this.#look()));
  }

  /** Sets the timer in the client's async context, so that it does not retain the context of a call. */
  #setTimer(delayMs: number, fn: () => void): void {
    this.#home.runInAsyncScope(() => {
      this.#cancelLook = this.#clock.after(delayMs, fn, { background: true });
    });
  }

  #look(): void {
    const { callCount, openConnections } = this.#endpoint;
    for (const old of this.#known.keys()) if (!openConnections.includes(old)) this.#known.delete(old);
    for (const connection of openConnections) this.#listen(connection);
    const known = [...this.#known.values()];
    this.#setMute(known.some(isSilent) && !known.some((each) => each.isProven && !isSilent(each)));
    for (const connection of openConnections) this.#judge(connection);
    this.#looksSinceCall = callCount === this.#callCount ? this.#looksSinceCall + 1 : 0;
    this.#callCount = callCount;
    const isNeeded = this.#looksSinceCall < looksPerCall && openConnections.some(({ openCalls }) => openCalls > 0);
    if (isNeeded || known.some(isSilent)) return this.#lookAfter(lookEveryMs);
    this.isRunning = false;
    this.#known = nobody;
  }

  #listen(connection: ClientConnection): void {
    const known = this.#get(connection, false);
    const { isAsked, isDoubted } = known;
    const isBusy = connection.openCalls > 0;
    listenTo(known, { sign: this.#signOf(connection), isBusy, ask: () => connection.ping?.() ?? false });
    if (!isDoubted || known.isDoubted) return;
    if (!isAsked) this.#patience *= 2;
    this.#endpoint.onAwake(connection);
  }

  #judge(connection: ClientConnection): void {
    const known = this.#get(connection, false);
    const looks = looksUntilDoubted * this.#patience;
    if (isSilent(known)) known.isDoubted = this.#endpoint.onSilent(connection, undefined);
    else if (!known.isAsked && known.quietLooks >= looks) {
      known.isDoubted = this.#endpoint.onSilent(connection, looks * lookEveryMs) || known.isDoubted;
    }
  }

  #setMute(isMute: boolean): void {
    if (isMute === this.isMute) return;
    this.isMute = isMute;
    this.#endpoint.onMute();
  }
}
