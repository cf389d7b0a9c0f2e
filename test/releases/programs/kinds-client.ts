// Calls a method of each kind at the port that is its argument, and prints the results.
import { createClient, isRpcError } from "pipit";
import { Kinds } from "./kinds.ts";

const client = createClient({ target: `127.0.0.1:${process.argv[2]}` });
const kinds = client.service(Kinds);

async function listOf<T>(items: AsyncIterable<T>): Promise<T[]> {
  const list: T[] = [];
  for await (const item of items) list.push(item);
  return list;
}

const results: Record<string, unknown> = {};
const key = "a-key-of-the-caller";
results["once"] = [
  await kinds.once({ text: "" }, { idempotencyKey: key }),
  await kinds.once({ text: "" }, { idempotencyKey: key }),
];
results["refuse"] = await kinds.refuse({ text: "long" }).catch((error: unknown) => {
  if (!isRpcError(error, Kinds.methods.refuse)) throw error;
  return [error.code, error.error, error.data, error.handled, error.message.split(" (")[0]];
});
const texts = Array.from({ length: 500 }, (_, i) => `line ${i % 7}`);
results["packed"] = (await kinds.packed(texts)).join() === texts.join();
const large = Uint8Array.from({ length: 1_000_000 }, (_, i) => i % 251);
results["large"] = Buffer.compare(await kinds.large(large), large);
results["untyped"] = await kinds.untyped({ list: [1, "two", null, { three: 3.5 }] });
results["context"] = await kinds.context({ text: "" }, { metadata: { tenant: "t1" }, timeoutMs: 5000 });
results["count"] = await listOf(kinds.count(1000)).then((numbers) => numbers.length);
results["left early"] = await (async () => {
  for await (const number of kinds.count(1_000_000)) if (number === 10) return number;
  return undefined;
})();
results["sum"] = await kinds.sum([1, 2, 3]);
results["chat"] = await listOf(kinds.chat([{ text: "a" }, { text: "b" }]));
results["feed"] = (await listOf(kinds.feed({ text: "a" }))).length;
await kinds.note({ text: "noted" });
results["noted"] = await kinds.noted({ text: "" });
console.log(JSON.stringify(results));
await client.close();
