// Only V8's compiled code and bounded tables grow while connections, calls, streams and cancellations come and go.
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { test } from "node:test";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import type { Phase } from "./churn.ts";
import { heapGrowth } from "./heap-census.ts";

/** Rounds per phase. Each round opens new connections on every protocol. */
const rounds = 30;
/** Set `PHASES=16` to see the growth of compiled code level off. */
const phases = Number(process.env["PHASES"] ?? 4);
/** What V8 adds while it optimizes functions, and the slots of timer wheels: at most 768 each, created on first use. */
const boundedTypes = ["(code)", "(hidden)", "(object shape)", "(array)", "{first}"];

async function churn(signal: AbortSignal): Promise<Phase[]> {
  const program = fileURLToPath(new URL("./churn.ts", import.meta.url));
  const args = ["--conditions=pipit-source", "--import", "tsx", program, String(phases), String(rounds)];
  const { stdout } = await promisify(execFile)(process.execPath, args, { signal, maxBuffer: phases * 1_000_000 });
  return stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
}

test("churn leaks no objects, and no codec is compiled per connection", async (context) => {
  const [cold, ...warm] = await churn(context.signal);
  assert.ok(cold !== undefined && warm.length >= 2);
  let last = cold;
  let grown: string[] = [];
  let leaked: string[] = [];
  for (const phase of warm) {
    // A leak on a single protocol adds at least one object per round, in every phase. Other counts move both ways.
    const growth = heapGrowth(last.census, phase.census).filter(({ count }) => count >= rounds);
    const description = growth.map(({ name, count, bytes }) => `${name} ${bytes} B in ${count}`).join(", ");
    context.diagnostic(`${phase.compilations} compilations; growth: ${description}`);
    const names = growth.map(({ name }) => name).filter((name) => !boundedTypes.includes(name));
    leaked = grown.filter((name) => names.includes(name));
    [last, grown] = [phase, names];
  }
  assert.deepEqual(leaked, [], `Grew in both of the last two phases: ${leaked.join(", ")}`);
  assert.ok(cold.compilations > 0 && last.compilations < rounds / 3, `${last.compilations} compilations`);
});
