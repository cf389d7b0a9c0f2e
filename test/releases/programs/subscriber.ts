// Prints the items of a stream that it resumes, and the code that ends it. Argument: the server's address.
import { createClient, resumeStream, type RpcError } from "pipit";
import { News } from "./subscribed-api.ts";

const client = createClient({ target: process.argv[2] ?? "" });
const items: string[] = [];
try {
  const stream = resumeStream(client.service(News).watch, () => ({ text: "" }), { backoff: { baseMs: 10 } });
  for await (const { text } of stream) items.push(text);
} catch (error) {
  console.log(JSON.stringify({ items, code: (error as RpcError).code }));
}
await client.close();
