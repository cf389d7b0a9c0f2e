/*
 * Counts the requests of queued and running calls: their encoded size in the memory budget, and their decoded size and
 * asynchronous validations in the heap.
 *
 * - The decoded size is known only afterwards, so a handler's further requests stay encoded while its running calls
 *   hold more than is free. That leaves room for other handlers, which they may be calling.
 * - The memory of one validation is bounded, but those that wait, as for a database, add up. So they take turns. They
 *   have their own part of the heap, because their requests hold decoded memory meanwhile.
 * - Each of the two has a reserve for small requests, so that one client's large requests cannot stall all others.
 *
 * Tested in:
 * - test/stress/memory/nested-calls.test.ts
 * - test/stress/memory/small-heap.long.test.ts
 */
import { deadlockMs } from "@pipit/connection/internal";
import { RpcError } from "@pipit/core";
import {
  type Admission,
  decodedBytesSoFar,
  decodeToValidate,
  decodeWithFiles,
  type FileContents,
  getOrInsert,
  streamsOutput,
} from "@pipit/core/internal";
import type { RequestCharge, ServerCall } from "../server-call.ts";
import { HeapPart, HeapQueue, heldTooLong, type Work } from "./heap-queue.ts";

/** Requests up to this encoded size are not counted, and never wait: `maxConcurrentCalls` bounds them. */
const maxShortBytes = 1024;
/** Decoded requests up to this size do not count against the heap. */
const maxUncountedHeapBytes = 8 * 1024;
/** A request up to this encoded size is decoded despite heap pressure if its connection has no other large request. */
const maxFirstBytes = 128 * 1024;
/** What a request that has not been decoded asks its queue for: any room at all. */
const unknownBytes = 1;

/** The most values of a request that is validated in the reserve. */
const maxSmallValues = 1000;
/** The heap that a validation is taken to need for each promise that it holds. */
const bytesPerPromise = 1536;
/** The heap that a decoded value of a stream's item is taken to need. */
const bytesPerValue = 80;

/** A validator's functions may wait for anything, such as a nested call that is in the queue. */
const validation: Work = { isStuck: false, mayNeverEnd: true };

class Charge implements RequestCharge {
  readonly call: ServerCall;
  bytes = 0;
  index = 0;
  releaseHeap: (() => void) | undefined;
  askedAtMs = Number.POSITIVE_INFINITY;

  constructor(call: ServerCall) {
    this.call = call;
  }

  get mayNeverEnd(): boolean {
    return streamsOutput(this.call.method) || this.call.hasDependents;
  }

  /** Whether the call is a stream that produces no item, and waits for no nested call. */
  get isStuck(): boolean {
    return this.call.core.clock.now() - this.askedAtMs >= deadlockMs && !this.call.hasDependents;
  }

  get mayAwaitCancellation(): boolean {
    return this.call.usesSignal && !this.call.hasDependents;
  }
}

/** Per connection, the number of decoded requests that count against the heap. */
const counts = new WeakMap<object, number>();

const decoded = new HeapPart(1 / 4);
const decodedReserve = new HeapPart(1 / 16);
const validating = new HeapPart(1 / 4);
const validatingReserve = new HeapPart(1 / 16);

const handlerQueues = new WeakMap<object, HeapQueue>();
/** Nothing waits here: a request that finds no room fails. */
const reserveQueue = new HeapQueue(decodedReserve);
const largeValidations = new HeapQueue(validating);
const smallValidations = new HeapQueue(validatingReserve);

/** Counts a call's encoded request in the memory budget. Returns an error instead if the call must be refused. */
export function chargeRequest(call: ServerCall): RpcError | undefined {
  const { requestSize = 0, source } = call.incoming;
  if (requestSize <= maxShortBytes) return undefined;
  if (source.memory?.refuses?.(requestSize) === true)
    return heldTooLong("memory budget", "limits.maxProcessReassemblyBytes");
  const charge = (call.charge = new Charge(call));
  charge.bytes = requestSize;
  source.memory?.startCall(requestSize, charge);
  return undefined;
}

/** Whether a call must wait for memory before its request is decoded. */
export function mustWaitToDecode(call: ServerCall): boolean {
  if (decoded.heldBytes === 0 && decoded.waiting.size === 0) return false;
  if (queueOf(call).isFreeFor(unknownBytes)) return false;
  const { incoming } = call;
  const size = incoming.requestSize ?? incoming.requestBytes.length;
  if (size <= maxShortBytes) return false;
  return size > maxFirstBytes || (counts.get(incoming.source) ?? 0) > 0 || isReserveHalfFull();
}

/** Invokes `run` when there is memory to decode the call's request, or when the call has ended. */
export function waitToDecode(call: ServerCall, run: () => void): void {
  const start = (): void => {
    call.whenEnded(undefined);
    call.scope.runInAsyncScope(run);
  };
  const refuse = (error: RpcError): void => call.refuse(error);
  const turn = { bytes: unknownBytes, deadlineMs: call.deadlineMs, start, refuse };
  const withdraw = queueOf(call).enqueue(turn, call.core.clock);
  call.whenEnded(() => {
    withdraw();
    void Promise.resolve().then(start);
  });
  call.watch();
}

/**
 * Decodes a call's request, and counts its heap size until {@link releaseRequest}.
 *
 * @param files receives the bytes of the request's files
 * @throws RpcError
 */
export function decodeAndCharge(call: ServerCall, files?: FileContents): unknown {
  const before = decodedBytesSoFar();
  const request = decodeWithFiles(decode, call, files);
  const bytes = decodedBytesSoFar() - before;
  if (bytes > maxUncountedHeapBytes) {
    const charge = (call.charge ??= new Charge(call));
    charge.releaseHeap = holdDecoded(call, bytes, charge);
  }
  return request;
}

function decode({ incoming, entry, core }: ServerCall): unknown {
  return entry.validators?.request === undefined
    ? incoming.decodeRequest()
    : decodeToValidate(incoming, entry.validators.request.maxValues(core.maxRequestValues));
}

/** Whether a validation must wait for others. Its `weight` is a guess from earlier requests. */
export function mustWaitToValidate({ size, weight }: Admission): boolean {
  return weight > 0 && !validationQueueFor(size.values).isFreeFor(weight * bytesPerPromise);
}

/**
 * Invokes `run` when there is memory to validate a request, and resolves to its result. Rejects if the call is
 * cancelled or refused first.
 *
 * @throws RpcError `resource_exhausted` if the request is the item of a stream, and has no room to wait in
 */
export function waitToValidate<T>(call: ServerCall, admission: Admission, run: () => T | Promise<T>): Promise<T> {
  const { size, weight } = admission;
  const releaseItem = call.requests === undefined ? undefined : holdItem(call, size.values * bytesPerValue);
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  const dependent = {
    onParentCancelled(reason: RpcError): void {
      withdraw();
      refuse(reason);
    },
  };
  function stopWaiting(): void {
    call.removeDependent(dependent);
    releaseItem?.();
  }
  function refuse(error: RpcError): void {
    stopWaiting();
    reject(error);
  }
  function start(): void {
    stopWaiting();
    resolve(Promise.try(() => call.scope.runInAsyncScope(run)));
  }
  const turn = { bytes: weight * bytesPerPromise, deadlineMs: call.deadlineMs, start, refuse };
  const withdraw = validationQueueFor(size.values).enqueue(turn, call.core.clock);
  call.addDependent(dependent);
  return promise;
}

/** Counts a validation that has started, until the returned function is called. */
export function holdValidation({ size, weight }: Admission): () => void {
  return validationQueueFor(size.values).hold(weight * bytesPerPromise, validation);
}

/** Releases the memory that was counted for a call's request, when its handler has ended or will never run. */
export function releaseRequest(call: ServerCall): void {
  const { charge, incoming } = call;
  if (charge === undefined) return;
  call.charge = undefined;
  if (charge.bytes > 0) incoming.source.memory?.endCall(charge.bytes, charge);
  charge.releaseHeap?.();
}

/** The heap bytes of decoded requests, and the handlers that wait for some. Both are zero once all calls have ended. */
export function heapInUse(): { readonly decodedBytes: number; readonly waitingHandlers: number } {
  return { decodedBytes: decoded.heldBytes + decodedReserve.heldBytes, waitingHandlers: decoded.waiting.size };
}

function queueOf({ entry }: ServerCall): HeapQueue {
  return getOrInsert(handlerQueues, entry, () => new HeapQueue(decoded, { isShared: true }));
}

function validationQueueFor(values: number): HeapQueue {
  return values <= maxSmallValues ? smallValidations : largeValidations;
}

/** The second half of the reserve is for short requests. */
function isReserveHalfFull(): boolean {
  return decodedReserve.heldBytes > decodedReserve.limitBytes / 2;
}

/** Counts a stream's item that waits for its validation. Unlike a single request, it was not counted when it was decoded. */
function holdItem(call: ServerCall, bytes: number): (() => void) | undefined {
  if (bytes <= maxUncountedHeapBytes) return undefined;
  if (!queueOf(call).hasRoomFor(unknownBytes) && isReserveHalfFull()) throw heapIsFull();
  return holdDecoded(call, bytes, validation);
}

/** Counts a decoded request in its handler's share, or else in the reserve, until the returned function is called. */
function holdDecoded(call: ServerCall, bytes: number, work: Work): () => void {
  const queue = queueOf(call);
  const hasShare = queue.hasRoomFor(unknownBytes);
  if (!hasShare && decodedReserve.heldBytes + bytes > decodedReserve.limitBytes) throw heapIsFull();
  const release = (hasShare ? queue : reserveQueue).hold(bytes, work);
  const { source } = call.incoming;
  counts.set(source, (counts.get(source) ?? 0) + 1);
  return () => {
    counts.set(source, (counts.get(source) ?? 1) - 1);
    release();
  };
}

function heapIsFull(): RpcError {
  return new RpcError(
    "resource_exhausted",
    "The decoded requests of running calls have used up their part of the server's heap. Retry later, send fewer " +
      "values per request, or raise the server's --max-old-space-size",
  );
}
