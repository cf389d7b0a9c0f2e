// Each line of input has the kind of a registry, a namespace in it, and its options. It answers with the entries there,
// once there is one.
import { createInterface } from "node:readline";
import { entriesOf, openRegistry } from "./open-registry.ts";

console.log("0");
for await (const line of createInterface(process.stdin)) {
  const registry = openRegistry("reader", ...(JSON.parse(line) as [string, string, string]));
  const entries = await entriesOf(registry, 1);
  await registry.close();
  console.log(JSON.stringify(entries));
}
