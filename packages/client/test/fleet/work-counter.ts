import { Session } from "node:inspector/promises";
import { setFlagsFromString } from "node:v8";

// Optimized functions do not count their calls, so the result would depend on what V8 has optimized so far.
setFlagsFromString("--no-turbofan");
setFlagsFromString("--no-maglev");

const session = new Session();
session.connect();
await session.post("Profiler.enable");
await session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });

/**
 * Returns how many functions and blocks of the client and the balancer have run since the last call, by V8's coverage
 * counters. Unlike time, the count does not depend on the machine. It misses built-in loops without a callback, such as
 * `indexOf`. V8 counts blocks only in code that it compiles after this module has loaded.
 */
export async function takeWork(): Promise<number> {
  const { result } = await session.post("Profiler.takePreciseCoverage");
  return result
    .filter(({ url }) => /\/(?:client|balancer)\/src\//.test(url))
    .flatMap(({ functions }) => functions.flatMap(({ ranges }) => ranges))
    .reduce((sum, { count }) => sum + count, 0);
}
