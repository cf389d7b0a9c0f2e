// Tested in packages/conformance/test/protocols/memory-budget.long.test.ts.
import type { Clock } from "@pipit/core";
import { afterReads } from "@pipit/core/internal";
import type { MemoryAccount } from "./memory-budget.ts";
import type { Reservation } from "./reservation.ts";

/**
 * Bytes that a connection may still buffer once its share of the memory budget is exhausted, before reading pauses.
 * Pings, cancellations and small calls add none, so they get through until the peer sends more large messages.
 */
const graceBytes = 64 * 1024;

/**
 * A connection that may finish a message while others wait for memory must receive {@link minTurnBytes} in each period
 * of this many milliseconds, or it is closed.
 */
const turnPeriodMs = 30_000;
const minTurnBytes = 256 * 1024;

/** The server connection that a {@link ReadGate} controls. */
export interface GatedConnection {
  /** Whether a long message is partly received. */
  readonly isMidMessage: boolean;
  /** A counter that increases each time a partly received message is completed. Shows progress to the read gate. */
  readonly completedMessages: number;
  /** Whether reading is paused because the peer is behind in reading its replies. */
  readonly isBackedUp: boolean;
  /** Whether the client can cancel a call without closing the connection. Default true. */
  readonly hasCancellations?: boolean;
  /** Pauses or resumes reading. */
  setPaused(isPaused: boolean): void;
  /** Closes the connection with the error `message`, because the client sends a message too slowly. */
  fault(message: string): void;
}

/**
 * Applies backpressure on protocols whose requests have no flow control: pauses reading while the connection's share of
 * the memory budget is exhausted. Paused connections take turns to resume, each for long enough to complete one
 * message.
 */
export class ReadGate {
  readonly #memory: MemoryAccount;
  readonly #clock: Clock;
  readonly #connection: GatedConnection;
  /** Bytes read from the socket since the connection exhausted its share of the memory budget. */
  #overBytes = 0;
  /** The fewest bytes that the connection has held since it exhausted its share of the memory budget. */
  #baseBytes = Number.POSITIVE_INFINITY;
  #turn: Reservation | undefined;
  #completedBeforeTurn = 0;
  #cancelTimer: (() => void) | undefined;

  constructor(memory: MemoryAccount, clock: Clock, connection: GatedConnection) {
    this.#memory = memory;
    this.#clock = clock;
    this.#connection = connection;
  }

  get isPaused(): boolean {
    return this.#memory.isPaused;
  }

  /** Pauses reading if the connection has exhausted its share of the memory budget. Call it after each read. */
  onRead(bytes: number): void {
    this.#overBytes += bytes;
    if (this.isPaused) return;
    if (this.#turn !== undefined) {
      const { isMidMessage, completedMessages } = this.#connection;
      if (isMidMessage && completedMessages === this.#completedBeforeTurn) return;
      this.#endTurn();
    }
    if (!this.#memory.mustSlowPeer) {
      this.#overBytes = 0;
      this.#baseBytes = Number.POSITIVE_INFINITY;
      return;
    }
    const { heldBytes } = this.#memory;
    this.#baseBytes = Math.min(this.#baseBytes, heldBytes);
    if (this.#overBytes > graceBytes && heldBytes - this.#baseBytes > graceBytes) this.#awaitTurn();
  }

  /** Stops waiting and resumes reading, or ends the turn of a connection that cannot use it. */
  open(): void {
    this.#endTurn();
    this.#resume();
  }

  #awaitTurn(): void {
    const turn = this.#memory.reserve(0, "call", () => this.#beginTurn());
    this.#turn = turn;
    if (turn.isGranted) return this.#beginTurn();
    this.#memory.hasCancellations = this.#connection.hasCancellations ?? true;
    this.#memory.isPaused = true;
    this.#connection.setPaused(true);
  }

  #beginTurn(): void {
    this.#completedBeforeTurn = this.#connection.completedMessages;
    if (this.#connection.isMidMessage && !this.#connection.isBackedUp) this.#expectProgress();
    else this.#endTurn();
    this.#resume();
  }

  #expectProgress(): void {
    const before = this.#overBytes;
    const check = (): void => {
      if (!this.#connection.isMidMessage) this.#endTurn();
      else if (this.#overBytes - before >= minTurnBytes || !this.#memory.hasWaitingReservations) this.#expectProgress();
      else this.#connection.fault("Peer stalled: a message arrives too slowly while others wait for memory");
    };
    this.#cancelTimer = afterReads(this.#clock, turnPeriodMs, check);
  }

  #endTurn(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = undefined;
    this.#turn?.release();
    this.#turn = undefined;
  }

  #resume(): void {
    if (!this.isPaused) return;
    this.#memory.isPaused = false;
    this.#connection.setPaused(false);
  }
}
