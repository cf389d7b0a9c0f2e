import type { AsyncScope, ClientConnection, Clock } from "@pipit/core";

/** Time between two looks at the connections on which calls wait, in milliseconds. */
const lookEveryMs = 500;
/** Time until the look at a connection that was opened in place of a silent one, in milliseconds: enough for the server's first words. */
const lookAgainMs = 100;
/** Looks in a row without a sign of life after which the server is asked for one. */
const looksUntilAsked = 2;
/** Looks in a row without a sign of life after which a connection is silent, if the server was asked: 2 to 2.5 s. */
const looksUntilSilent = 5;
/** The same where the server could not be asked, and its handlers may just be slow. */
const looksUntilDoubted = 10;
/** Looks without a new call after which the watch ends: from then on keepalive is soon enough. */
const looksPerCall = 24;

/** What is known about one connection. */
export interface Listening {
  /** Changes whenever the server shows that it lives. */
  sign: number;
  /** Looks since then, while calls were waiting. */
  quietLooks: number;
  /** Whether the server was asked for a sign of life since then. */
  isAsked: boolean;
  /** Whether the server has ever shown here that it lives. Its kernel accepts connections also while the process stands still. */
  isProven: boolean;
  /** Whether calls were sent elsewhere because of the silence, or would be if there was a place. */
  isDoubted: boolean;
}

/** What a look at a connection sees. */
export interface Seen {
  readonly sign: number;
  readonly isBusy: boolean;
  /** Asks the server for a sign of life. Returns false if that is not possible. */
  readonly ask: () => boolean;
}

/** One look at a connection. Looks are counted, and not the time, so that a stall of this process is one look. */
export function listenTo(known: Listening, { sign, isBusy, ask }: Seen): void {
  if (sign !== known.sign) {
    Object.assign(known, { sign, quietLooks: 0, isAsked: false, isProven: true, isDoubted: false });
    return;
  }
  if (isBusy) known.quietLooks++;
  else if (!isSilent(known)) known.quietLooks = 0;
  if (isBusy && known.quietLooks === looksUntilAsked) known.isAsked = ask();
}

/** Whether the server has not answered though it was asked. */
export function isSilent({ isAsked, quietLooks }: Listening): boolean {
  return isAsked && quietLooks >= looksUntilSilent;
}

/** The endpoint whose connections are watched. */
export interface SilentEndpoint {
  /** @internal Connections that take calls, and those that only end theirs. */
  readonly openConnections: readonly ClientConnection[];
  /** Calls that were sent there since the start, and those that were answered. */
  readonly callCount: number;
  /** @internal */
  readonly answerCount: number;
  /** @internal `isMute` has changed. */
  onMute(): void;
  /**
   * @internal Called at each look while the server gives no sign of life on this connection.
   *
   * @param waitedMs undefined if the server was asked. Otherwise it may just be slow, and only calls that have waited for so long count
   * @returns whether there are calls that are better sent elsewhere
   */
  onSilent(connection: ClientConnection, waitedMs: number | undefined): boolean;
  /** @internal The server lives after all. */
  onAwake(connection: ClientConnection): void;
}

/** While nothing is watched: most endpoints are idle. */
const nobody: Map<ClientConnection, Listening> = new Map();

/**
 * Notices within 3 s when calls wait on a connection on which the server gives no sign of life. That is too early to give the connection up, since a
 * server may collect garbage for as long. But calls that may be sent twice are better sent elsewhere as well.
 *
 * Looks at all connections of an endpoint with one timer, which runs only while calls are open. So calls that are answered in time do not pay for it.
 */
export class SilenceWatch {
  /** Whether the endpoint is silent on a connection, and has not shown on another one that it lives. */
  isMute = false;
  isRunning = false;
  readonly #endpoint: SilentEndpoint;
  readonly #clock: Clock;
  readonly #home: AsyncScope;
  #known = nobody;
  #callCount = 0;
  #looksSinceCall = 0;
  /** Grows when a server that could not be asked was only slow. */
  #patience = 1;
  #cancelLook = (): void => {};

  constructor(endpoint: SilentEndpoint, clock: Clock, home: AsyncScope) {
    this.#endpoint = endpoint;
    this.#clock = clock;
    this.#home = home;
  }

  /** A call was sent: watches for as long as it may wait. */
  start(): void {
    this.isRunning = true;
    this.#known = new Map();
    for (const connection of this.#endpoint.openConnections) this.#get(connection, true);
    this.#lookAfter(lookEveryMs);
  }

  /** A further connection is ready. */
  add(connection: ClientConnection): void {
    if (!this.isRunning) return;
    // Where the server cannot be asked, it may say nothing before the first reply.
    this.#get(connection, connection.ping === undefined);
    if ([...this.#known.values()].some(({ isDoubted }) => isDoubted)) this.#lookAfter(lookAgainMs);
  }

  /** Whether calls on this connection are better sent elsewhere. */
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
    // Timers run before sockets are read, so after a stall an answer may be unread: looks one turn later.
    this.#setTimer(delayMs, () => this.#setTimer(0, () => this.#look()));
  }

  /** The timer must not keep the async context of the call that leads here. */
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
