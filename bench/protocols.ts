// `npm run bench -- protocols [--against CHECKOUT] [--rounds N]`: CPU time per call of every protocol, with all of them in one
// process. Code that protocols share can be slower there than with one protocol, because V8 then sees several classes.
// `--against` runs another built checkout on the same core at the same time, since turns differ by more than builds do.
import { resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { machineLine } from "./support/machine.ts";
import { ask, next } from "./support/messages.ts";
import { startPinned } from "./support/pinned-process.ts";
import { median } from "./support/statistics.ts";
import { printTable } from "./support/table.ts";

const { values } = parseArgs({ options: { against: { type: "string" }, rounds: { type: "string", default: "3" } } });
const here = fileURLToPath(new URL("../", import.meta.url));
const program = fileURLToPath(new URL("protocols/both-ends.ts", import.meta.url));
const checkouts = values.against === undefined ? [here] : [here, resolve(values.against)];
const warmUpTurns = 2;
const turnsPerRound = 5;

/** Microseconds of CPU time per call, by workload and then by checkout. */
const samples = new Map<string, number[][]>();
// Each round has new processes, because V8 does not optimize every process alike.
for (let round = 0; round < Number(values.rounds); round++) {
  const children = checkouts.map((checkout) => startPinned(program, [checkout], { core: 0 }));
  const [workloads = []] = await Promise.all(children.map((child) => next<string[]>(child)));
  for (let turn = -warmUpTurns; turn < turnsPerRound; turn++) {
    for (const workload of workloads) {
      const byCheckout = samples.get(workload) ?? checkouts.map(() => []);
      samples.set(workload, byCheckout);
      const results = await Promise.all(children.map((child) => ask<number>(child, workload)));
      // The first turns warm up.
      if (turn >= 0) for (const [index, us] of results.entries()) byCheckout[index]?.push(us);
    }
  }
  for (const child of children) child.kill();
}

console.log(`${machineLine()}\n\nCPU time of client and server per call, in µs.\n`);
const rows = Array.from(samples, ([workload, [ours = [], theirs]]) => {
  const row = [workload, median(ours).toFixed(2)];
  if (theirs === undefined) return row;
  return [...row, median(theirs).toFixed(2), median(ours.map((us, i) => us / (theirs[i] ?? Number.NaN))).toFixed(2)];
});
printTable(["workload", "this checkout", ...(values.against === undefined ? [] : ["the other", "ratio"])], rows);
