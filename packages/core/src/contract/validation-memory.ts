/*
 * Stops the validation of a request whose wide rows would exhaust the heap. What a schema allocates cannot be
 * estimated, since it fills in defaults and calls transforms. So the heap is measured, and a validation stops only if the
 * heap is almost full and has grown during it. A cache stops no validation that needs little.
 *
 * The check must act while the heap still has room, so it also refuses some requests that would just fit. It therefore
 * ignores all other values, and keeps no reserve for what asynchronous steps allocate later.
 */
import { RpcError } from "../errors/rpc-error.ts";
import { freeGrowthShare, type Heap, isHeapFull, systemHeap } from "./full-heap.ts";

const rowsPerMeasurement = 128;

/** Watches the heap during one validation. */
export class ValidationMemory {
  readonly #heap: Heap;
  #rows = 0;
  /** The lowest usage counts as the start, since the first measurement may include garbage. */
  #lowestBytes = Number.POSITIVE_INFINITY;
  /** What was allocated while the validation ran. What other code allocates while it waits must not stop it. */
  #allocatedBytes = 0;
  /** The last measured usage. Undefined while the validation waits. */
  #lastBytes: number | undefined;
  #isExhausted = false;

  constructor(heap: Heap = systemHeap) {
    this.#heap = heap;
  }

  /** Call this before each of many values. Once it has returned false, the validation must skip all further ones. */
  hasRoom(isWideRow: boolean): boolean {
    if (this.#isExhausted || !isWideRow) return !this.#isExhausted;
    const hasWaited = this.#lastBytes === undefined;
    if (hasWaited) void Promise.resolve().then(() => this.#pause());
    if (++this.#rows % rowsPerMeasurement === 0 || hasWaited) this.#isExhausted = this.#fillsHeap();
    return !this.#isExhausted;
  }

  /**
   * Returns the result of a validation that has not been stopped.
   *
   * @throws RpcError `resource_exhausted` for any other, even if a fallback has made its result valid
   */
  readonly confirm = <Result>(result: Result): Result => {
    if (!this.#isExhausted) return result;
    throw new RpcError(
      "resource_exhausted",
      "Request would exhaust the receiver's heap during its validation. " +
        "Send fewer values per message, or raise the receiver's --max-old-space-size",
    );
  };

  #fillsHeap(): boolean {
    const freeBytes = freeGrowthShare * this.#heap.capacityBytes();
    return isHeapFull(this.#heap, () => this.#measureGrowth() > freeBytes);
  }

  #measureGrowth(): number {
    const usedBytes = this.#heap.usedBytes();
    this.#lowestBytes = Math.min(this.#lowestBytes, usedBytes);
    this.#allocatedBytes += Math.max(0, usedBytes - (this.#lastBytes ?? usedBytes));
    this.#lastBytes = usedBytes;
    return Math.min(this.#allocatedBytes, usedBytes - this.#lowestBytes);
  }

  #pause(): void {
    this.#measureGrowth();
    this.#lastBytes = undefined;
  }
}
