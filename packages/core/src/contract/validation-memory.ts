/*
 * Stops the validation of a request before it exhausts the heap. What a schema allocates cannot be estimated: it fills in
 * defaults, calls transforms, and starts all asynchronous refinements at once. So the heap is measured, and a validation
 * stops only if the heap is getting full and has grown much during it. A cache that filled the heap earlier stops none.
 */
import { RpcError } from "../errors/rpc-error.ts";
import { heapStatistics } from "../runtime/system-runtime.ts";

/** The share of the heap limit by which the heap may always grow during a validation, as while a message is decoded. */
const allowedGrowth = 1 / 5;

/** Above this share of its limit, the heap counts as full. The limit includes up to 192 MiB for the young generation. */
const fullShare = 3 / 5;

/** The same share for a validation that is asynchronous. Its started refinements take half as much again to finish. */
const asyncFullShare = 2 / 5;

const valuesPerMeasurement = 128;

/** Watches the heap during one validation. */
export class ValidationMemory {
  /** Whether a refinement or transform has returned a promise. */
  isAsync = false;
  readonly #measure: typeof heapStatistics;
  #values = 0;
  /** The lowest usage counts as the start, since the first measurement may include garbage. */
  #lowestBytes = Number.POSITIVE_INFINITY;
  /** What was allocated while the validation ran. What other code allocates while it waits must not stop it. */
  #allocatedBytes = 0;
  /** The last measured usage. Undefined while the validation waits. */
  #lastBytes: number | undefined;
  #isExhausted = false;

  constructor(measure: typeof heapStatistics = heapStatistics) {
    this.#measure = measure;
  }

  /** Call this before each of many values. Once it has returned false, the validation must skip all further ones. */
  hasRoom(): boolean {
    if (this.#isExhausted) return false;
    if (this.#lastBytes === undefined) void Promise.resolve().then(() => this.#pause());
    else if (++this.#values % valuesPerMeasurement !== 0) return true;
    const { usedBytes, limitBytes } = this.#sample();
    const hasGrown = Math.min(this.#allocatedBytes, usedBytes - this.#lowestBytes) > allowedGrowth * limitBytes;
    this.#isExhausted = hasGrown && usedBytes > (this.isAsync ? asyncFullShare : fullShare) * limitBytes;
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

  #sample(): ReturnType<typeof heapStatistics> {
    const heap = this.#measure();
    this.#lowestBytes = Math.min(this.#lowestBytes, heap.usedBytes);
    this.#allocatedBytes += Math.max(0, heap.usedBytes - (this.#lastBytes ?? heap.usedBytes));
    this.#lastBytes = heap.usedBytes;
    return heap;
  }

  #pause(): void {
    this.#sample();
    this.#lastBytes = undefined;
  }
}
