import type { IncomingCall } from "@pipit/core";

/** Requests up to this size are not counted in the memory budget: `maxConcurrentCalls` bounds them. */
const maxUncountedBytes = 1024;

/** The bytes that each queued or running call is charged for. */
const charges = new WeakMap<IncomingCall, number>();

/** Counts a call's request in the memory budget of the process, until {@link releaseRequest}. */
export function chargeRequest(incoming: IncomingCall): void {
  const bytes = incoming.requestSize ?? 0;
  if (bytes <= maxUncountedBytes) return;
  charges.set(incoming, bytes);
  incoming.source.memory?.startCall(bytes);
}

/** Returns a call's request to the memory budget, when its handler has ended or will never run. */
export function releaseRequest(incoming: IncomingCall): void {
  if ((incoming.requestSize ?? 0) <= maxUncountedBytes) return;
  incoming.source.memory?.endCall(charges.get(incoming) ?? 0);
  charges.delete(incoming);
}
