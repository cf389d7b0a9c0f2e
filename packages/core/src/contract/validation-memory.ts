/*
 * Stops the validation of a request before it exhausts the heap. What a schema allocates cannot be estimated: it fills in
 * defaults, calls transforms, and starts all asynchronous refinements at once. So the heap is measured, and a validation
 * stops only if the heap is almost full and has grown much during it. A cache that filled the heap earlier stops none.
 *
 * What an asynchronous step allocates after its first `await` cannot be measured in time. A reserve for it would refuse
 * valid requests that take only half of the heap, so there is one only for Zod's own allocations.
 */
import { RpcError } from "../errors/rpc-error.ts";
import { oldGenerationBytes } from "../runtime/system-heap.ts";
import { heapStatistics } from "../runtime/system-runtime.ts";

/** The share of the heap limit by which the heap may always grow during a validation, as while a message is decoded. */
const allowedGrowth = 1 / 5;

/** The heap is full above this share of the old generation's limit. From 80 % on, V8 may end the process. */
const fullShare = 0.9;

/** A validation goes on below this share of the whole heap limit, since much of a small heap can be young garbage. */
const harmlessShare = 3 / 5;

/** The same share for a validation that is asynchronous, whose started refinements have yet to finish. */
const harmlessAsyncShare = 2 / 5;

/** What a started refinement takes to finish, if it fails. One that passes takes 200 bytes. */
const bytesPerAsyncStep = 500;

const valuesPerMeasurement = 128;

/** A row of the latest request whose rows took more than their limit. Such a request may have filled the heap. */
let excessRow: WeakRef<object> | undefined;

/**
 * Whether a request whose rows have exceeded their limit may get more of them. While `row` is in memory, no validation
 * has any growth for free.
 */
export function hasRoomForRows(row: object): boolean {
  excessRow = new WeakRef(row);
  const { usedBytes, limitBytes } = heapStatistics();
  return usedBytes <= fullShare * oldGenerationBytes(limitBytes);
}

/** Watches the heap during one validation. */
export class ValidationMemory {
  readonly #measure: typeof heapStatistics;
  readonly #oldBytesOf: typeof oldGenerationBytes;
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

  constructor(
    measure: typeof heapStatistics = heapStatistics,
    oldBytesOf: typeof oldGenerationBytes = oldGenerationBytes,
  ) {
    this.#measure = measure;
    this.#oldBytesOf = oldBytesOf;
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
    if (hasWaited || ++this.#values % valuesPerMeasurement === 0) this.#isExhausted = this.#isHeapFull();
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

  #isHeapFull(): boolean {
    const { usedBytes, limitBytes } = this.#sample();
    const grownBytes = Math.min(this.#allocatedBytes, usedBytes - this.#lowestBytes);
    if (grownBytes <= allowedGrowth * limitBytes && excessRow?.deref() === undefined) return false;
    if (usedBytes <= (this.#asyncSteps > 0 ? harmlessAsyncShare : harmlessShare) * limitBytes) return false;
    // The count includes steps that have finished, whose memory is free again.
    const reserveBytes = Math.min(this.#asyncSteps * bytesPerAsyncStep, grownBytes / 2);
    return usedBytes + reserveBytes > fullShare * this.#oldBytesOf(limitBytes);
  }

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
