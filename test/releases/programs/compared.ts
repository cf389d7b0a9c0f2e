// Runs a program of ../comparison for each line of input, which is `[program, transport]`. Prints its observations,
// serialized by V8, because JSON would hide the difference between an undefined and an absent property.
import { createInterface } from "node:readline";
import { serialize } from "node:v8";
import { programs } from "../comparison/programs.ts";

console.log("0");
for await (const line of createInterface(process.stdin)) {
  const [program, transport] = JSON.parse(line) as [string, string];
  const result = await programs[program]?.[transport]?.().catch((cause: unknown) => new Error(String(cause)));
  console.log(JSON.stringify(serialize(result).toString("base64")));
}
