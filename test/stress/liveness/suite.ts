import assert from "node:assert/strict";
import { test } from "node:test";
import { memoryInUse } from "@pipit/connection/internal";
// oxlint-disable-next-line no-restricted-imports -- the server does not export its counters
import { heapInUse } from "../../../packages/server/src/call/memory/request-memory.ts";
import { protocols } from "../../../packages/conformance/test/support/protocols.ts";
import { scenarioOf } from "./scenario.ts";
import { simulate, simulateSmallHeap } from "./simulation.ts";

function processCounters(): Record<string, number> {
  return { ...memoryInUse(), ...heapInUse() };
}

/** The seeds of each of the extended test files. More in one process could exceed the test runner's time limit. */
export const extendedSeeds = { native: 375, grpc: 250, triple: 125, http2: 50, http1: 50, dubbo: 50, thrift: 50 };

/** Seeds of rare situations, which every run includes. */
const rareSeeds: Readonly<Record<string, readonly number[]>> = {
  // On a slow link, a long message competes with the items of many streams.
  native: [1163],
  // The calls that hold the heap wait for the memory budget, which active streams hold.
  http1: [27],
};

/**
 * Runs each protocol's count of seeds: the first ones, or those after `part` times as many. `SEEDS=7,42` runs those
 * instead, and prints their scenarios.
 */
export function testLiveness(seedCounts: Readonly<Record<keyof typeof protocols, number>>, part = 0): void {
  simulateSmallHeap();
  const chosen = process.env["SEEDS"]?.split(",").map(Number);
  for (const [name, protocol] of Object.entries(protocols)) {
    test(`${name}: honest traffic always makes progress`, async () => {
      const length = seedCounts[name as keyof typeof protocols];
      const faults: string[] = [];
      const seeds = Array.from({ length }, (_, index) => part * length + index + 1);
      for (const seed of chosen ?? new Set([...seeds, ...(rareSeeds[name] ?? [])])) {
        // Hessian takes several times the heap to decode a row.
        const maxRows = name === "dubbo" || name === "triple" ? 4000 : undefined;
        const scenario = scenarioOf(seed, { hasStreams: !protocol.cannot.includes("streams"), maxRows });
        if (chosen !== undefined) console.log(JSON.stringify(scenario));
        const found = await simulate(scenario, protocol, processCounters);
        if (found.length > 0) faults.push(`seed ${seed}: ${found.join("; ")}`);
      }
      assert.deepEqual(faults, []);
    });
  }
}
