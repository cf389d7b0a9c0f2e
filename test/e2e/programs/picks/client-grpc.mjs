import { createClient } from "@pipit/client";
import { string, struct } from "@pipit/codec";
import { service, unary } from "@pipit/core";
import { grpcClient } from "@pipit/grpc";

const Text = struct({ text: string });
const Echo = service("Echo", { say: unary(Text, Text) });

export async function echo(text, target, proto) {
  const client = createClient({ target, transport: grpcClient({ proto }) });
  try {
    return (await client.service(Echo).say({ text }, { timeoutMs: 120_000 })).text;
  } finally {
    await client.close();
  }
}
