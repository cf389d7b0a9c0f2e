// New calls must fare in a healed system as they would in a fresh one.
import type { Call, Failure } from "../history.ts";
import type { Backend } from "../system/backend.ts";
import type { System } from "../system/system.ts";

const timeoutMs = 5000;
/** The duration of the calls that fill all slots. A call that takes twice as long has waited for another. */
const slowCallMs = 400;
/** Peak EWMA picks at random, so it gets this many calls to reach every server. */
const maxRandomCalls = 150;

/** Calls every method on every server, one at a time. */
export async function callInTurn({ environment, entry, backends }: System): Promise<Call[]> {
  const serving = backends.filter(({ isInRotation }) => isInRotation);
  const calls: Call[] = [];
  for (const method of environment.methods) {
    if (method === "follow" || method === "tell") continue;
    for (const _ of serving) calls.push(await entry.call(method, 0, timeoutMs));
  }
  if (!environment.options.peakEwma) return calls;
  while (calls.length < maxRandomCalls && serving.some((backend) => shareOf(backend, calls) === 0)) {
    calls.push(await entry.call("plain", 0, timeoutMs));
  }
  return calls;
}

/** A concurrency slot that has leaked shows only when all slots are needed. */
export function fillSlots({ environment: { options }, entry }: System): Promise<Call[]> {
  const limits = [options.concurrency, options.maxConcurrentCalls, options.clientStreams, options.serverStreams];
  const length = Math.min(...limits.map((limit) => limit ?? 4));
  return Promise.all(Array.from({ length }, () => entry.call("plain", slowCallMs, timeoutMs)));
}

export function checkResults(calls: readonly Call[]): Failure[] {
  return calls.flatMap((call) => {
    if (call.result === undefined || call.result.error !== undefined)
      return { rule: "a call fails after healing", call };
    if (call.attempts.length > 1) return { rule: "a call needs a retry after healing", call };
    return call.result.tookMs >= 2 * slowCallMs ? { rule: "a call waits after healing", call } : [];
  });
}

export function checkShares({ environment, backends }: System, calls: readonly Call[]): Failure[] {
  const live = backends.filter(({ isLive }) => isLive);
  const evenShare = calls.length / live.filter(({ isInRotation }) => isInRotation).length;
  const minShare = environment.options.peakEwma ? 1 : evenShare - 1;
  return live.flatMap((backend) => {
    const share = shareOf(backend, calls);
    const detail = `${backend.id} got ${share} of ${calls.length}`;
    if (backend.isInRotation) return share < minShare ? { rule: "a live server does not get its share", detail } : [];
    return share > 0 ? { rule: "a server out of rotation gets calls", detail } : [];
  });
}

export function checkConnections({ environment: { options, protocol }, client, machines }: System): Failure[] {
  // With these, a fresh client opens further connections too.
  if (protocol === "http1" || options.serverStreams || options.maxAgeMs) return [];
  const surplusCount = client.resources.connectionCount - machines.length * (options.connectionsPerEndpoint ?? 1);
  return surplusCount > 0 ? [{ rule: "a client keeps surplus connections", detail: String(surplusCount) }] : [];
}

function shareOf({ id }: Backend, calls: readonly Call[]): number {
  return calls.filter(({ runs }) => runs.includes(id)).length;
}
