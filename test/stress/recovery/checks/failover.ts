import type { Failure } from "../history.ts";
import type { System } from "../system/system.ts";

/** docs/failover.md says that new calls avoid a frozen server within 3 s. */
const detectionMs = 3500;

/** Freezes a server of a healed system, whose safeguards must work like those of a fresh one. */
export async function checkFailover({ environment, backends, entry }: System): Promise<Failure[]> {
  const { protocol, options, history } = environment;
  const serving = backends.filter(({ isInRotation }) => isInRotation);
  const [frozen, other] = serving;
  if (frozen === undefined || other === undefined) return [];
  const hasPings = protocol !== "thrift" && protocol !== "http1";
  // With these options, the calls below may not reach the frozen server on an established connection.
  if (!hasPings || options.peakEwma || options.concurrency || options.idleTimeoutMs || options.maxAgeMs) return [];

  history.log(`FREEZE ${frozen.id}`);
  frozen.host.freeze();
  for (let index = 0; index < serving.length * (options.connectionsPerEndpoint ?? 1); index++) {
    await Promise.race([entry.call("plain", 0), environment.sleep(100)]);
  }
  await environment.sleep(detectionMs);
  const failures: Failure[] = [];
  for (const _ of serving) {
    const call = await entry.call("plain", 0, 500);
    if (call.result?.error !== undefined) failures.push({ rule: "the next freeze goes unnoticed", call });
  }
  frozen.host.thaw();
  return failures;
}
