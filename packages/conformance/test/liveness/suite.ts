import assert from "node:assert/strict";
import { test } from "node:test";
import { memoryInUse } from "@pipit/connection/unstable";
// oxlint-disable-next-line no-restricted-imports -- the server does not export its counters
import { heapInUse } from "../../../server/src/call/request-memory.ts";
import { protocols } from "../support/protocols.ts";
import { scenarioOf } from "./scenario.ts";
import { simulate, simulateSmallHeap } from "./simulation.ts";

function processCounters(): Record<string, number> {
  return { ...memoryInUse(), ...heapInUse() };
}

/** Runs the seeds from 1 to a protocol's count. `SEEDS=7,42` runs those instead, and prints their scenarios. */
export function testLiveness(seedCounts: Readonly<Record<keyof typeof protocols, number>>): void {
  simulateSmallHeap();
  const chosen = process.env["SEEDS"]?.split(",").map(Number);
  for (const [name, protocol] of Object.entries(protocols)) {
    test(`${name}: honest traffic always makes progress`, async () => {
      const length = seedCounts[name as keyof typeof protocols];
      const faults: string[] = [];
      for (const seed of chosen ?? Array.from({ length }, (_, index) => index + 1)) {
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
