// `npm run soak -w test -- [--minutes 60] [--rate 150]` lets a caller, a gateway and a backend work for that time, over every
// protocol, at that number of calls a second. It samples the memory of each process after a forced collection, and exits with 1
// if one keeps growing after its warm-up.
import { fork } from "node:child_process";
import { once } from "node:events";
import { parseArgs } from "node:util";
import { heapGrowth } from "../heap-census.ts";
import type { Command, Ports, Sample } from "./messages.ts";

const sampleCount = 60;
/** V8 optimizes the code, and the reply store and the tables of connections fill. */
const warmUpSamples = 20;
/** A process is judged by the medians of this many samples, after the warm-up and at the end. */
const windowSamples = 10;
/** One kind of call in a hundred that leaves a small object behind would add this much. */
const maxBytesPerCall = 0.5;

const { values } = parseArgs({
  options: { minutes: { type: "string", default: "60" }, rate: { type: "string", default: "150" } },
});
const load: Command = {
  type: "call",
  forMs: (Number(values.minutes) * 60_000) / sampleCount,
  callsPerSecond: Number(values.rate),
};

const ports: Ports = {};
const programs = [await start("backend"), await start("gateway"), await start("caller")] as const;
const callCounts: number[] = [];

console.log(`calls; then for ${programs.map(({ name }) => name).join(", ")}: kB retained, of code and resident`);
for (let index = 0; index < sampleCount; index++) {
  callCounts.push(await programs[2].ask<number>(load));
  const samples = await askAll<Sample>({ type: "sample" });
  for (const [at, sample] of samples.entries()) programs[at]?.samples.push(sample);
  const columns = samples.map((sample) => Object.values(sample).map((bytes) => Math.round(bytes / 1000)));
  console.log([callCounts.at(-1), ...columns.map((column) => column.join(" "))].join(" | "));
}

// A heap snapshot takes much memory, so the types are counted only after the last sample, before and after some more calls.
const censuses = await askAll<string>({ type: "census" });
await programs[2].ask(load);

for (const [index, { name, samples, ask, stop }] of programs.entries()) {
  const perCall = (key: keyof Sample) => growthOf(samples.map((sample) => sample[key])) / growthOf(callCounts);
  const [retained, code, resident] = [perCall("retainedBytes"), perCall("codeBytes"), perCall("residentBytes")];
  const types = heapGrowth(censuses[index] as string, await ask<string>({ type: "census" })).slice(0, 5);
  stop();
  if (retained > maxBytesPerCall) process.exitCode = 1;
  console.log(
    `${name} ${retained > maxBytesPerCall ? "grows" : "does not grow"}. Bytes for each call: ${retained.toFixed(2)} retained, ` +
      `${code.toFixed(2)} of code, ${resident.toFixed(2)} resident. The types that grew most in a further interval: ` +
      types.map((type) => `${type.name} ${type.bytes} B in ${type.count}`).join(", "),
  );
}

async function start(name: string) {
  const child = fork(new URL(`./programs/${name}.ts`, import.meta.url), [JSON.stringify(ports)], {
    execArgv: [...process.execArgv, "--expose-gc"],
  });
  child.on("exit", (code, signal) => {
    if (!child.killed) throw new Error(`The ${name} ended with ${code ?? signal}`);
  });
  const receive = async <T>() => (await once(child, "message"))[0] as T;
  Object.assign(ports, await receive<Ports>());
  return {
    name,
    samples: [] as Sample[],
    ask: <T>(command: Command) => (child.send(command), receive<T>()),
    stop: () => child.kill(),
  };
}

function askAll<T>(command: Command): Promise<T[]> {
  return Promise.all(programs.map(({ ask }) => ask<T>(command)));
}

function growthOf(series: readonly number[]): number {
  return median(series.slice(-windowSamples)) - median(series.slice(warmUpSamples, warmUpSamples + windowSamples));
}

function median(series: readonly number[]): number {
  return series.toSorted((a, b) => a - b)[series.length >> 1] as number;
}
