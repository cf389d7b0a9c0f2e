import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { service, unary } from "@pipit/core";

const Text = struct({ text: string });
const Echo = service("Echo", { say: unary(Text, Text) });

export async function echo(text, target) {
  const client = createClient({ target });
  try {
    return (await client.service(Echo).say({ text }, { timeoutMs: 120_000 })).text;
  } finally {
    await client.close();
  }
}
