import type { DeadlineWheel, WheelEntry, WheelSlot } from "@pipit/core/internal";

/** A restartable timer on the shared deadline wheel. */
export class WheelTimer implements WheelEntry {
  deadlineMs: number = Number.POSITIVE_INFINITY;
  wheelSlot: WheelSlot | undefined = undefined;
  wheelNext: WheelEntry | undefined = undefined;
  wheelPrevious: WheelEntry | undefined = undefined;
  readonly #wheel: DeadlineWheel;
  readonly onDeadline: () => void;

  constructor(wheel: DeadlineWheel, onDeadline: () => void) {
    this.#wheel = wheel;
    this.onDeadline = onDeadline;
  }

  get isRunning(): boolean {
    return this.wheelSlot !== undefined;
  }

  start(deadlineMs: number): void {
    this.deadlineMs = deadlineMs;
    this.#wheel.add(this);
  }

  stop(): void {
    this.#wheel.remove(this);
  }
}
