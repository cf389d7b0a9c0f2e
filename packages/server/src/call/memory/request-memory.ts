/*
 * Counts the requests of queued and running calls: their encoded size in the memory budget, and their decoded size in
 * a quarter of the heap. The decoded size is known only afterwards, so a handler's further requests stay encoded while
 * its running calls hold more than is free. That leaves room for other handlers, which they may be calling. Short
 * requests do not wait: they share a reserve, so that one client's large requests cannot stall all others.
 *
 * Tested in:
 * - test/stress/memory/nested-calls.test.ts
 * - test/stress/memory/small-heap.long.test.ts
 */
import { deadlockMs, type Holder, startDeadlockChecks } from "@pipit/connection/internal";
import { type IncomingCall, RpcError } from "@pipit/core";
import {
  type ChargedCall,
  decodedBytesSoFar,
  decodeToValidate,
  decodeWithFiles,
  type FileContents,
  getOrInsert,
  heapStatistics,
  streamsOutput,
} from "@pipit/core/internal";
import type { ServerCall } from "../server-call.ts";

/** Requests up to this encoded size are not counted, and never wait: `maxConcurrentCalls` bounds them. */
const maxShortBytes = 1024;
/** Decoded requests up to this size do not count against the heap. */
const maxUncountedHeapBytes = 8 * 1024;
/** A request up to this encoded size is decoded despite heap pressure if its connection has no other large request. */
const maxFirstBytes = 128 * 1024;

/** Tracks whether a streaming handler produces items. */
export interface StreamActivity {
  /** When the handler was asked for the item that it has yet to produce; Infinity while none is due. */
  askedAtMs: number;
}

/** What a call is charged for, until its handler has ended. */
class Charge implements ChargedCall, StreamActivity {
  readonly call: ServerCall;
  /** The encoded size of the request; 0 if it is short. */
  bytes = 0;
  index = 0;
  heapBytes = 0;
  isInReserve = false;
  /** The position of the call in the order in which requests were decoded. */
  sequence = 0;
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

/** The calls of one handler that hold heap memory, or wait for it. */
class HandlerHeap {
  bytes = 0;
  /** The calls whose request stays encoded, in order of arrival, each with the function that runs it. */
  readonly waiting = new Map<ServerCall, () => void>();
  cancelDeadlockCheck: (() => void) | undefined;
}

const charges = new WeakMap<IncomingCall, Charge>();
/** The charges for decoded requests, except those in the reserve. */
const decoded = new Set<Charge>();
const handlers = new WeakMap<object, HandlerHeap>();
const waitingHandlers = new Set<HandlerHeap>();
/** Per connection, the number of running calls whose decoded request counts against the heap. */
const counts = new WeakMap<object, number>();
/** Heap bytes of decoded requests: within the limit, and in the reserve for short requests beyond it. */
const held = { regular: 0, reserve: 0 };
let limit = 0;
let nextSequence = 0;

/** The heap bytes that decoded requests may take. The reserve adds a quarter to that. */
function limitBytes(): number {
  return (limit ||= heapStatistics().limitBytes / 4);
}

/** Counts a call's encoded request in the memory budget. Returns an error instead if the call must be refused. */
export function chargeRequest(call: ServerCall): RpcError | undefined {
  const { requestSize = 0, source } = call.incoming;
  if (requestSize <= maxShortBytes) return undefined;
  if (source.memory?.refuses?.(requestSize) === true)
    return deadlock("memory budget", "limits.maxProcessReassemblyBytes");
  const charge = chargeOf(call);
  charge.bytes = requestSize;
  source.memory?.startCall(requestSize, charge);
  return undefined;
}

/** Whether a call must wait for memory before its request is decoded. */
export function mustWaitToDecode({ incoming, entry }: ServerCall): boolean {
  if (held.regular === 0 && waitingHandlers.size === 0) return false;
  const heap = heapOf(entry);
  if (hasShare(heap) && heap.waiting.size === 0) return false;
  const size = incoming.requestSize ?? incoming.requestBytes.length;
  if (size <= maxShortBytes) return false;
  return size > maxFirstBytes || (counts.get(incoming.source) ?? 0) > 0 || held.reserve > limitBytes() / 8;
}

/** Invokes `run` when there is memory to decode the call's request, or when the call has ended. */
export function waitToDecode(call: ServerCall, run: () => void): void {
  const heap = heapOf(call.entry);
  heap.waiting.set(call, run);
  waitingHandlers.add(heap);
  heap.cancelDeadlockCheck ??= startHeapChecks(heap, call);
  call.whenEnded(() => {
    if (stopWaiting(heap, call)) void Promise.resolve().then(() => call.scope.runInAsyncScope(run));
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
  if (bytes > maxUncountedHeapBytes) chargeHeap(call, bytes);
  return request;
}

function decode({ incoming, entry, core }: ServerCall): unknown {
  return entry.validators?.request === undefined
    ? incoming.decodeRequest()
    : decodeToValidate(incoming, entry.validators.request.maxValues(core.maxRequestValues));
}

/** Releases the memory that was counted for a call's request, when its handler has ended or will never run. */
export function releaseRequest({ incoming, entry }: ServerCall): void {
  const mayBeCharged = (incoming.requestSize ?? 0) > maxShortBytes || held.regular + held.reserve > 0;
  const charge = mayBeCharged ? charges.get(incoming) : undefined;
  if (charge === undefined) return;
  const { source } = incoming;
  charges.delete(incoming);
  if (charge.bytes > 0) source.memory?.endCall(charge.bytes, charge);
  if (charge.heapBytes === 0) return;
  counts.set(source, (counts.get(source) ?? 1) - 1);
  held[charge.isInReserve ? "reserve" : "regular"] -= charge.heapBytes;
  if (decoded.delete(charge)) heapOf(entry).bytes -= charge.heapBytes;
  if (waitingHandlers.size > 0) void Promise.resolve().then(runWaiting);
}

/** Where a response stream records its activity for the deadlock check. Undefined if its request holds no memory. */
export function activityOf(call: ServerCall): StreamActivity | undefined {
  return charges.get(call.incoming);
}

/** The heap bytes of decoded requests, and the handlers that wait for some. Both are zero once all calls have ended. */
export function heapInUse(): { readonly decodedBytes: number; readonly waitingHandlers: number } {
  return { decodedBytes: held.regular + held.reserve, waitingHandlers: waitingHandlers.size };
}

function chargeOf(call: ServerCall): Charge {
  return getOrInsert(charges, call.incoming, () => new Charge(call));
}

function heapOf(entry: object): HandlerHeap {
  return getOrInsert(handlers, entry, () => new HandlerHeap());
}

function hasShare(heap: HandlerHeap): boolean {
  return heap.bytes < limitBytes() - held.regular;
}

function chargeHeap(call: ServerCall, bytes: number): void {
  const heap = heapOf(call.entry);
  const isInReserve = !hasShare(heap);
  if (isInReserve && held.reserve + bytes > limitBytes() / 4) {
    throw new RpcError(
      "resource_exhausted",
      "The decoded requests of running calls have used up their part of the server's heap. Retry later, send fewer " +
        "values per request, or raise the server's --max-old-space-size",
    );
  }
  const charge = chargeOf(call);
  const { source } = call.incoming;
  charge.heapBytes = bytes;
  charge.isInReserve = isInReserve;
  counts.set(source, (counts.get(source) ?? 0) + 1);
  held[isInReserve ? "reserve" : "regular"] += bytes;
  if (isInReserve) return;
  heap.bytes += bytes;
  charge.sequence = nextSequence++;
  decoded.add(charge);
}

/** Removes a call from those that wait to be decoded. Returns false if it was not among them. */
function stopWaiting(heap: HandlerHeap, call: ServerCall): boolean {
  if (!heap.waiting.delete(call)) return false;
  if (heap.waiting.size > 0) return true;
  waitingHandlers.delete(heap);
  heap.cancelDeadlockCheck?.();
  heap.cancelDeadlockCheck = undefined;
  return true;
}

function runWaiting(): void {
  for (const heap of waitingHandlers) {
    for (const [call, run] of heap.waiting) {
      if (!hasShare(heap)) break;
      stopWaiting(heap, call);
      call.whenEnded(undefined);
      call.scope.runInAsyncScope(run);
    }
  }
}

/** Refuses a handler's waiting calls if the calls that hold the heap are stuck or overdue. */
function startHeapChecks(heap: HandlerHeap, { core, entry }: ServerCall): () => void {
  function* holders(): Generator<Holder> {
    for (const { call, heapBytes, sequence, isStuck, mayNeverEnd } of decoded) {
      // A handler's own bytes count twice, as in its share of the heap.
      yield { sequence, bytes: heapBytes * (call.entry === entry ? 2 : 1), isStuck, mayNeverEnd };
    }
  }
  // Requests already wait when exactly the limit is held.
  const memory = { limitBytes: limitBytes() - 1, nextSequence: () => nextSequence, holders };
  return startDeadlockChecks(core.clock, memory, (verdict) => {
    for (const call of Array.from(heap.waiting.keys())) {
      if (verdict === "deadlocked" || (verdict === "overdue" && call.deadlineMs === Number.POSITIVE_INFINITY))
        call.refuse(deadlock("heap for decoded requests", "--max-old-space-size"));
    }
  });
}

function deadlock(resource: string, option: string): RpcError {
  return new RpcError(
    "resource_exhausted",
    `The server's ${resource} is held by streams, or by calls that wait for nested calls or for their cancellation. Raise ${option}, or lower ` +
      "maxConcurrentCalls",
  );
}
