// The child process of `growth.ts`, which measures a family of messages.
//
// It decodes the first size and ten times that size. While the cost grows much faster than the input, it goes on with four times the size.
// A family fails only if such growth continues until one message exceeds a cap. Noise therefore costs another step, but fails nothing,
// and a decoder passes if its own limit refuses the message below the caps.
// Work is CPU time, because counters of calls miss the work of built-in functions such as `indexOf`.
import { inspect } from "node:util";
import { getHeapStatistics } from "node:v8";
import { createContext, Script } from "node:vm";
import type { Cost, Family, Input, Report, Task } from "./growth.ts";

/** Smaller costs are mostly noise. */
const floors = { cpuMs: 2, memoryBytes: 8 * 2 ** 20 };
const caps = { cpuMs: 2000, memoryBytes: 256 * 2 ** 20 };
const measures = ["cpuMs", "memoryBytes"] as const;
const repeats = 3;
/** Stops a blocked decoder. This is wall time, so it is far above the cap. */
const timeoutMs = 60_000;
const callRun = new Script("run()");
const context = createContext();

process.on("message", (task: Task) => {
  check(task).then(
    (costs) => report({ costs }),
    (error: unknown) => report({ failure: inspect(error) }),
  );
});

function report(message: Report): void {
  process.send?.(message);
}

async function check({ moduleUrl, seed }: Task): Promise<Cost[]> {
  const module = (await import(moduleUrl)) as { readonly family: (seed: number) => Family };
  const family = module.family(seed);
  let previous = measure(family, family.size);
  const costs = [previous];
  for (let factor = 10; measures.every((name) => previous[name] <= caps[name]); factor = 4) {
    const cost = measure(family, previous.size * factor);
    costs.push(cost);
    if (!growsTooFast(previous, cost)) return costs;
    previous = cost;
  }
  throw new Error(`The cost is not bounded by the input:\n${costs.map(describe).join("\n")}`);
}

/** Whether a cost grew faster than the input to the power of 1.5, which is halfway between linear and quadratic. */
function growsTooFast(small: Cost, large: Cost): boolean {
  const allowed = Math.max(2, (large.bytes / small.bytes) ** 1.5);
  return measures.some((name) => large[name] > floors[name] && large[name] > allowed * small[name]);
}

/** Takes the least time, since noise only adds to it, and the most memory, since a garbage collection hides some. */
function measure(family: Family, size: number): Cost {
  const input = family.build(size);
  report({ decoding: `${family.name}, size ${size}` });
  const runs: Run[] = [];
  const run = (): void => {
    do runs.push(decodeOnce(family, input));
    while (runs.length < repeats && runs.every(({ cpuMs }) => cpuMs < 2 * caps.cpuMs));
  };
  context["run"] = run;
  callRun.runInContext(context, { timeout: timeoutMs });
  return {
    size,
    bytes: input.bytes,
    cpuMs: Math.min(...runs.map(({ cpuMs }) => cpuMs)),
    memoryBytes: Math.max(0, ...runs.map(({ memoryBytes }) => memoryBytes)),
    refusal: runs[0]?.refusal,
  };
}

type Run = Omit<Cost, "size" | "bytes">;

function decodeOnce(family: Family, input: Input): Run {
  const memoryBefore = usedMemory();
  const cpuBefore = process.cpuUsage();
  let refusal: string | undefined;
  try {
    input.decode();
  } catch (error) {
    if (!family.isRefusal(error)) throw error;
    refusal = String(error).slice(0, 200);
  }
  const { user, system } = process.cpuUsage(cpuBefore);
  return { cpuMs: (user + system) / 1000, memoryBytes: usedMemory() - memoryBefore, refusal };
}

function usedMemory(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

function describe({ size, bytes, cpuMs, memoryBytes, refusal }: Cost): string {
  const cost = `${cpuMs.toFixed(1)} ms and ${(memoryBytes / 2 ** 20).toFixed(1)} MiB`;
  return `size ${size}: ${bytes} bytes took ${cost}${refusal === undefined ? "" : ` (${refusal})`}`;
}
