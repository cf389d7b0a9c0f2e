import type { ChildProcess } from "node:child_process";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import type { Job, Outcome } from "./rpc/job.ts";
import { systems } from "./rpc/systems.ts";
import { chunkBytes, tickCount } from "./rpc/system.ts";
import { choose } from "./support/choose.ts";
import { roomyHeap } from "./support/heap.ts";
import { machineLine } from "./support/machine.ts";
import { ask, next } from "./support/messages.ts";
import { startPinned } from "./support/pinned-process.ts";
import { median } from "./support/statistics.ts";
import { printTable, short } from "./support/table.ts";
import { warmUp } from "./support/warm-up.ts";

/*
 * Measures calls per second, latency and CPU of Pipit, its competitors, and the raw limit. Client and server are two processes. All systems
 * take turns within each round, and the median of the rounds counts. `one core` binds both processes to the same core, to measure the cost
 * of the software, and not that of waking an idle core.
 *
 * Large messages are also measured with a large heap. V8 marks the whole heap when enough memory was allocated outside of it, but
 * it is chance when this begins: never in a process with less than 8 MB of objects, which only the raw limit has, otherwise after some
 * gigabytes. From then on it happens every 16 to 32 MiB, and the process is several times slower. With a large heap it does not begin.
 */

interface Level {
  readonly title: string;
  readonly unit: string;
  readonly job: Omit<Job, "ms">;
  /** Whether both processes share one core. */
  readonly pinned?: boolean;
  /** Whether the processes have a large heap, as explained above. */
  readonly roomy?: boolean;
  /** Only these systems are measured, and compared with the first. Default: those of `--systems`. */
  readonly systems?: readonly string[];
}

const calls = (scenario: Job["scenario"], inFlight: number) => ({
  unit: "calls/s",
  job: { scenario, inFlight, perCall: 1 },
});
const busy = { ...calls("tiny", 64), pinned: true };
const blob = { unit: "B/s", job: { scenario: "blob", inFlight: 1, perCall: 2 * 1_048_576 } } as const;
const bulk = { unit: "B/s", job: { scenario: "bulk", inFlight: 1, perCall: 1024 * chunkBytes } } as const;
const telemetry = ["observed", "telemetry-lean", "telemetry", "telemetry-sampled", "sdk-alone"];

const levels: readonly Level[] = [
  { title: "tiny, 1 in flight, one core", ...calls("tiny", 1), pinned: true },
  { title: "tiny, 64 in flight, one core", ...busy },
  { title: "tiny over gRPC, 64 in flight", ...busy, systems: ["grpc", "pipit-grpc", "pipit"] },
  { title: "tiny with telemetry", ...busy, systems: ["pipit", ...telemetry.map((name) => `pipit-${name}`)] },
  { title: "tiny with telemetry, in a trace", ...busy, systems: ["pipit-in-trace", "pipit-telemetry-in-trace"] },
  { title: "tiny, 256 in flight, two cores", ...calls("tiny", 256) },
  { title: "tiny, 1,024 in flight, two cores", ...calls("tiny", 1024) },
  { title: "order of 1 kB, 64 in flight, one core", ...calls("order", 64), pinned: true },
  { title: "blob of 1 MiB each way", ...blob },
  { title: "blob of 1 MiB each way, large heap", ...blob, roomy: true },
  {
    title: "server stream of small messages",
    unit: "items/s",
    job: { scenario: "ticks", inFlight: 1, perCall: tickCount },
  },
  { title: "server stream of 64 KiB chunks", ...bulk },
  { title: "server stream of 64 KiB chunks, large heap", ...bulk, roomy: true },
];

interface Sample {
  readonly outcome: Extract<Outcome, { supported: true }>;
  readonly cpuMs: number;
}

interface Pair {
  readonly key: string;
  readonly name: string;
  readonly server: ChildProcess;
  readonly client: ChildProcess;
}

const { values } = parseArgs({
  options: {
    quick: { type: "boolean", default: false },
    systems: {
      type: "string",
      default: Object.keys(systems)
        .filter((key) => !key.startsWith("pipit-"))
        .join(","),
    },
    only: { type: "string", default: "" },
    rounds: { type: "string" },
    heap: { type: "string", default: "0" },
  },
});
const rounds = Number(values.rounds ?? (values.quick ? 3 : 5));
const sampleMs = values.quick ? 400 : 800;
const keys = choose(values.systems, Object.keys(systems));
/** Passes on how many megabytes of small objects each process holds: see `support/heap.ts`. */
const env = { PIPIT_BENCH_HEAP_MB: values.heap };

console.log(machineLine());
for (const [pinned, roomy] of [
  [true, false],
  [false, false],
  [false, true],
] as const) {
  const chosen = levels.filter(
    (level) =>
      (level.pinned ?? false) === pinned && (level.roomy ?? false) === roomy && level.title.includes(values.only),
  );
  if (chosen.length > 0) await measure(chosen, pinned, roomy ? roomyHeap : []);
}

async function measure(chosen: readonly Level[], pinned: boolean, nodeFlags: readonly string[]): Promise<void> {
  const started = new Map<string, Pair>();
  for (const key of new Set(chosen.flatMap(systemsOf))) started.set(key, await startPair(key, pinned, nodeFlags));
  for (const level of chosen) {
    const pairs = systemsOf(level).flatMap((key) => started.get(key) ?? []);
    const samples = new Map<string, Sample[]>();
    for (const { client } of pairs) {
      await warmUp(async () => {
        const outcome = await ask<Outcome>(client, { ...level.job, ms: sampleMs });
        return outcome.supported ? 1 / outcome.perSecond : 0;
      });
    }
    for (let round = 0; round < rounds; round++) {
      for (const pair of pairs) {
        const before = await cpuMs(pair.server);
        const outcome = await ask<Outcome>(pair.client, { ...level.job, ms: sampleMs });
        if (!outcome.supported) continue;
        const cpu = outcome.cpuMs + (await cpuMs(pair.server)) - before;
        samples.set(pair.key, [...(samples.get(pair.key) ?? []), { outcome, cpuMs: cpu }]);
      }
    }
    print(level, pairs, samples);
  }
  for (const { client, server } of started.values()) {
    client.disconnect();
    server.disconnect();
  }
}

function systemsOf(level: Level): readonly string[] {
  return level.systems ?? keys;
}

function print(level: Level, pairs: readonly Pair[], samples: ReadonlyMap<string, readonly Sample[]>): void {
  const middle = (key: string, of: (sample: Sample) => number): number => median((samples.get(key) ?? []).map(of));
  const speed = (key: string): number => middle(key, ({ outcome }) => outcome.perSecond);
  const [base = "limit"] = level.systems ?? [];
  console.log(`\n${level.title}`);
  printTable(
    ["system", level.unit, `to ${base}`, "Pipit is", "p50 µs", "p99 µs", "CPU µs/call"],
    pairs
      .filter(({ key }) => samples.has(key))
      .map(({ key, name }) => [
        name,
        short(speed(key)),
        samples.has(base) ? (speed(key) / speed(base)).toFixed(3) : "–",
        samples.has("pipit") ? `${(speed("pipit") / speed(key)).toFixed(2)} ×` : "–",
        middle(key, ({ outcome }) => outcome.p50Us).toFixed(1),
        middle(key, ({ outcome }) => outcome.p99Us).toFixed(1),
        middle(key, (sample) => (sample.cpuMs * 1000) / sample.outcome.calls).toFixed(2),
      ]),
  );
}

async function startPair(key: string, pinned: boolean, nodeFlags: readonly string[]): Promise<Pair> {
  const here = (file: string): string => fileURLToPath(new URL(file, import.meta.url));
  const server = startPinned(here("rpc/server-process.ts"), [key], { core: 0, nodeFlags, env });
  const { port, name } = await next<{ port: number; name: string }>(server);
  const client = startPinned(here("rpc/client-process.ts"), [key, String(port)], {
    core: pinned ? 0 : 1,
    nodeFlags,
    env,
  });
  await next(client);
  return { key, name, server, client };
}

async function cpuMs(server: ChildProcess): Promise<number> {
  return (await ask<{ cpuMs: number }>(server, {})).cpuMs;
}
