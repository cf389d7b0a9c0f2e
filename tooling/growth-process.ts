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

/** Smaller costs are mostly noise. The garbage of any decoder can fill V8's young generation. */
const floors = { cpuMs: 2, memoryBytes: 64 * 2 ** 20 };
const caps = { cpuMs: 2000, memoryBytes: 256 * 2 ** 20 };
const measures = ["cpuMs", "memoryBytes"] as const;
type Measure = (typeof measures)[number];
const repeats = 3;
/** Stops a blocked decoder. This is wall time, so it is far above the cap. */
const timeoutMs = 180_000;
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
  const first = measure(family, family.size, ({ cpuMs }) => cpuMs < 100);
  const costs = [first];
  let isBounded = measures.every((name) => first[name] <= caps[name]);
  for (let factor = 10; isBounded; factor = 4) {
    const small = costs.at(-1) as Cost;
    const isInDoubt = (cost: Cost): boolean => growingTooFast(small, cost).length > 0 && cost.cpuMs < 2 * caps.cpuMs;
    const large = measure(family, small.size * factor, isInDoubt);
    costs.push(large);
    const growing = growingTooFast(small, large);
    if (growing.length === 0 && !(small === first && mayHideGrowth(small, large))) return costs;
    // A limit may itself be proportional to the input, so the time of a first refusal is judged by the next size.
    const isFirstRefusal = small.refusal === undefined && large.refusal !== undefined;
    isBounded = growing.every((name) => large[name] <= caps[name] || (name === "cpuMs" && isFirstRefusal));
  }
  throw new Error(`The cost is not bounded by the input:\n${costs.map(describe).join("\n")}`);
}

/** The measures that grew faster than the input to the power of 1.5, which is halfway between linear and quadratic. */
function growingTooFast(small: Cost, large: Cost): Measure[] {
  const allowed = Math.max(2, (large.bytes / small.bytes) ** 1.5);
  return measures.filter((name) => large[name] > Math.max(floors[name], allowed * small[name]));
}

/** At small sizes, the linear work can hide a fast quadratic loop. Another step is cheap if the time is still short. */
function mayHideGrowth(small: Cost, large: Cost): boolean {
  const excess = large.cpuMs / small.cpuMs / (large.bytes / small.bytes);
  if (large.cpuMs < 100) return large.cpuMs > floors.cpuMs && excess > 1;
  return large.cpuMs < 500 && large.refusal === undefined && excess > 2;
}

/** Takes the least time, since noise only adds to it, and the most memory, since a garbage collection hides some. */
function measure(family: Family, size: number, isInDoubt: (cost: Cost) => boolean): Cost {
  const input = family.build(size);
  report({ decoding: `${family.name}, size ${size}` });
  let cost: Cost = { size, bytes: input.bytes, ...decodeInTime(family, input) };
  for (let i = 1; i < repeats && isInDoubt(cost); i++) {
    const { cpuMs, memoryBytes } = decodeInTime(family, input);
    cost = { ...cost, cpuMs: Math.min(cost.cpuMs, cpuMs), memoryBytes: Math.max(cost.memoryBytes, memoryBytes) };
  }
  return cost;
}

type Run = Omit<Cost, "size" | "bytes">;

function decodeInTime(family: Family, input: Input): Run {
  context["run"] = () => decodeOnce(family, input);
  return callRun.runInContext(context, { timeout: timeoutMs, displayErrors: false }) as Run;
}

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
  return { cpuMs: (user + system) / 1000, memoryBytes: Math.max(0, usedMemory() - memoryBefore), refusal };
}

function usedMemory(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

function describe({ size, bytes, cpuMs, memoryBytes, refusal }: Cost): string {
  const cost = `${cpuMs.toFixed(1)} ms and ${(memoryBytes / 2 ** 20).toFixed(1)} MiB`;
  return `size ${size}: ${bytes} bytes took ${cost}${refusal === undefined ? "" : ` (${refusal})`}`;
}
