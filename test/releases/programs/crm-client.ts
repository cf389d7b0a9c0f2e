// Calls all methods again and again, over connections that live 100 ms. Arguments: "older" or "newer", addresses. Each line of input is
// answered with what has happened since the last one.
import { createInterface } from "node:readline";
import { setTimeout } from "node:timers/promises";
import { createClient } from "pipit";
import { crm } from "./crm.ts";

const [version = "", ...target] = process.argv.slice(2);
const contract = crm(version);
const client = createClient({ target, connection: { maxAgeMs: 100 } });
const customer = { customerField1: "Ada", ...(version === "newer" ? { preferredName: "Countess" } : {}) };

const seen = { rounds: 0, calls: 0, failures: [] as string[] };

async function call(method: (typeof contract.methods)[string]): Promise<void> {
  seen.calls++;
  try {
    const reply = (await client.call(method, customer as never)) as unknown as typeof customer;
    if (reply.customerField1 !== "Ada") seen.failures.push(`Wrong reply: ${JSON.stringify(reply)}`);
  } catch (error) {
    seen.failures.push(String(error));
  }
}

async function callForever(): Promise<never> {
  for (;;) {
    await Promise.all(Object.values(contract.methods).map(call));
    seen.rounds++;
    await setTimeout(20);
  }
}

void callForever();
console.log("0");
for await (const line of createInterface(process.stdin)) {
  const wanted = seen.rounds + Number(line);
  while (seen.rounds < wanted) await setTimeout(10);
  const { calls, failures } = seen;
  console.log(JSON.stringify({ calls, failed: failures.length, failures: failures.slice(0, 5) }));
  Object.assign(seen, { calls: 0, failures: [] });
}
