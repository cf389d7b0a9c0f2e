/*
 * Stops the validation of a request before it exhausts the heap. What a schema allocates cannot be estimated: it fills in
 * defaults, calls transforms, and starts all asynchronous refinements at once. So the heap is measured, and a validation
 * stops only if the heap is almost full and has grown during it. A cache stops no validation that needs little.
 *
 * What an asynchronous step allocates after its first `await` cannot be measured in time. A reserve for it would refuse
 * valid requests that take only half of the heap, so there is one only for Zod's own allocations.
 */
import { RpcError } from "../errors/rpc-error.ts";
import { freeGrowthShare, type Heap, isHeapFull, systemHeap } from "./full-heap.ts";

/** What a started refinement takes to finish, if it fails. One that passes takes 200 bytes. */
const bytesPerAsyncStep = 500;

const valuesPerMeasurement = 128;

/** Watches the heap during one validation. */
export class ValidationMemory {
  readonly #heap: Heap;
  #values = 0;
  /** The lowest usage counts as the start, since the first measurement may include garbage. */
  #lowestBytes = Number.POSITIVE_INFINITY;
  /** What was allocated while the validation ran. What other code allocates while it waits must not stop it. */
  #allocatedBytes = 0;
  /** The last measured usage. Undefined while the validation waits. */
  #lastBytes: number | undefined;
  /** The refinements and transforms of this validation that have returned a promise. */
  #asyncSteps = 0;
  /** The last argument of {@link hasRoom}. */
  #lastStepsSoFar = 0;
  #isExhausted = false;

  constructor(heap: Heap = systemHeap) {
    this.#heap = heap;
  }

  /**
   * Call this before each of many values. Once it has returned false, the validation must skip all further ones.
   *
   * @param stepsSoFar how many refinements and transforms have returned a promise so far, in all validations
   */
  hasRoom(stepsSoFar: number): boolean {
    if (this.#isExhausted) return false;
    const hasWaited = this.#lastBytes === undefined;
    if (hasWaited) void Promise.resolve().then(() => this.#pause());
    else this.#asyncSteps += stepsSoFar - this.#lastStepsSoFar;
    this.#lastStepsSoFar = stepsSoFar;
    if (hasWaited || ++this.#values % valuesPerMeasurement === 0) this.#isExhausted = this.#fillsHeap();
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
    const grownBytes = this.#measureGrowth();
    if (grownBytes <= freeBytes) return false;
    // The count includes steps that have finished, whose memory is free again.
    const reserveBytes = Math.min(this.#asyncSteps * bytesPerAsyncStep, grownBytes / 2);
    return isHeapFull(this.#heap, reserveBytes, () => this.#measureGrowth() > freeBytes);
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
