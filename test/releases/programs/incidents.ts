// Searches the random scenario of each line of input, which has its seed, over the native protocol. Prints the harm found.
import { createInterface } from "node:readline";
import { createTransport } from "pipit/protocol";
import { scenarioOf } from "../../stress/incidents/random-scenario.ts";
import { harmIn } from "../../stress/incidents/search.ts";

console.log("0");
for await (const line of createInterface(process.stdin)) {
  const { seed } = JSON.parse(line) as { seed: number };
  console.log(JSON.stringify(await harmIn(scenarioOf(seed), createTransport)));
}
