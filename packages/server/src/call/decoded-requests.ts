/**
 * Bounds the heap that the decoded requests of running calls take in this process. A request's decoded size is known
 * only afterwards, so once the limit is reached, further requests stay encoded until running calls end. Short requests
 * do not wait: they share a reserve, so that one client's large requests cannot stall all others.
 */
import { type IncomingCall, RpcError } from "@pipit/core";
import { decodedBytesSoFar, heapStatistics } from "@pipit/core/internal";
import type { ServerCall } from "./server-call.ts";

/** Decoded requests up to this size do not count against the heap budget: `maxConcurrentCalls` bounds them. */
const maxUncountedBytes = 8 * 1024;
/** Requests up to this encoded size, in bytes, are decoded at once even when the heap budget is exhausted. */
const maxShortBytes = 1024;
/** A request up to this encoded size is decoded despite heap pressure if its connection has no other large request. */
const maxFirstBytes = 128 * 1024;

/** Heap bytes of running calls' decoded requests: within the limit, and in the reserve for short requests beyond it. */
const held = { regular: 0, reserve: 0 };
const charges = new WeakMap<IncomingCall, { readonly bytes: number; readonly pool: keyof typeof held }>();
/** Per connection, the number of running calls whose decoded request is large enough to count against the heap. */
const counts = new WeakMap<object, number>();
/** The calls that wait for heap memory to decode their request, in arrival order, each with its start function. */
const waiting = new Map<ServerCall, () => void>();
let limit = 0;

/** The heap bytes that decoded requests may take: an eighth of the heap limit. Short ones may add 50 % to that. */
function limitBytes(): number {
  return (limit ||= heapStatistics().limitBytes / 8);
}

function isFull(): boolean {
  return held.regular > 0 && held.regular >= limitBytes();
}

/** Whether a call must wait for memory before its request is decoded. */
export function mustWaitToDecode(incoming: IncomingCall): boolean {
  if (!isFull() && waiting.size === 0) return false;
  const size = incoming.requestSize ?? incoming.requestBytes.length;
  if (size <= maxShortBytes) return false;
  return size > maxFirstBytes || (counts.get(incoming.source) ?? 0) > 0 || held.reserve > limitBytes() / 4;
}

/** Invokes `run` when there is memory to decode the call's request, or when the call has ended. */
export function waitToDecode(call: ServerCall, run: () => void): void {
  waiting.set(call, run);
  call.whenEnded = () => {
    if (waiting.delete(call)) void Promise.resolve().then(() => call.scope.runInAsyncScope(run));
  };
  call.watch();
}

/** Decodes a call's request, and counts its heap size as in use until {@link releaseDecoded}. @throws RpcError */
export function decodeAndCharge(incoming: IncomingCall): unknown {
  const before = decodedBytesSoFar();
  const request = incoming.decodeRequest();
  const bytes = decodedBytesSoFar() - before;
  if (bytes > maxUncountedBytes) charge(incoming, bytes);
  return request;
}

function charge(incoming: IncomingCall, bytes: number): void {
  const pool = isFull() ? "reserve" : "regular";
  if (pool === "reserve" && held.reserve + bytes > limitBytes() / 2) {
    throw new RpcError(
      "resource_exhausted",
      "The decoded requests of running calls have used up their part of the server's heap. Retry later, send fewer " +
        "values per request, or raise the server's --max-old-space-size",
    );
  }
  const { source } = incoming;
  held[pool] += bytes;
  charges.set(incoming, { bytes, pool });
  counts.set(source, (counts.get(source) ?? 0) + 1);
  source.memory?.startCall(bytes);
}

/** Releases the heap bytes that were counted for a call's decoded request, when its handler has ended. */
export function releaseDecoded(incoming: IncomingCall): void {
  const charged = held.regular + held.reserve > 0 ? charges.get(incoming) : undefined;
  if (charged === undefined) return;
  const { source } = incoming;
  charges.delete(incoming);
  held[charged.pool] -= charged.bytes;
  counts.set(source, (counts.get(source) ?? 1) - 1);
  source.memory?.endCall(charged.bytes);
  if (waiting.size > 0) void Promise.resolve().then(runWaiting);
}

function runWaiting(): void {
  for (const [call, run] of waiting) {
    if (isFull()) return;
    waiting.delete(call);
    call.whenEnded = undefined;
    call.scope.runInAsyncScope(run);
  }
}
