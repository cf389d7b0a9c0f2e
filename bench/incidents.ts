/* oxlint-disable no-restricted-imports -- the benchmark runs the scenarios of the tests */
import { parseArgs } from "node:util";
import { play } from "../packages/conformance/test/incidents/play.ts";
import { errors, type ShopIncident, shop, shopIncidents } from "../packages/conformance/test/incidents/shop.ts";
import { pipitWithTarget, platforms } from "./incidents/platforms.ts";
import { choose } from "./support/choose.ts";
import { machineLine } from "./support/machine.ts";
import { printTable } from "./support/table.ts";

/*
 * Runs a shop of three levels through incidents, on Pipit and on grpc-js, and prints how many users each served. It takes
 * real time, about thirteen minutes; `--only outage,spike` chooses rows. Handlers only wait for timers, so both shops run
 * side by side in this process.
 */

const { values } = parseArgs({ options: { only: { type: "string" }, seed: { type: "string", default: "1" } } });
const seed = Number(values.seed);
const promptMs = 2_000;
const targetLatencyMs = 1_000;

const incidents: Readonly<Record<string, ShopIncident>> = {
  ...shopIncidents,
  "target-latency": {
    ...(shopIncidents["spike"] as ShopIncident),
    title: `the spike of one minute, with targetLatencyMs: ${targetLatencyMs} on Pipit's front`,
  },
};

async function measure(name: string): Promise<string[]> {
  const incident: ShopIncident | undefined = incidents[name];
  const scenario = incident?.scenario ?? shop(errors("catalog", 3, "unavailable"));
  const compared = name === "target-latency" ? { ...platforms, Pipit: pipitWithTarget(targetLatencyMs) } : platforms;
  const reports = await Promise.all(Object.values(compared).map((platform) => play(scenario, platform, seed)));
  if (incident === undefined) {
    return [
      "load on a leaf that is down, ÷ its usual load",
      ...reports.map((report) => report.load("catalog").toFixed(1)),
    ];
  }
  const percentages = (withinMs: number): string[] =>
    reports.map((report) => report.served(...incident.period, withinMs).toFixed(0));
  return [incident.title, ...percentages(Infinity), ...percentages(promptMs)];
}

console.log(machineLine());
const rows: string[][] = [];
for (const name of choose(values.only, [...Object.keys(incidents), "retry-load"])) {
  console.error(`Running ${name}`);
  rows.push(await measure(name));
}
const names = Object.keys(platforms);
printTable(["% of users served", ...names, ...names.map((name) => `${name}, within 2 s`)], rows);
// The pools of an overloaded shop would work for minutes on calls that have timed out.
process.exit(0);
