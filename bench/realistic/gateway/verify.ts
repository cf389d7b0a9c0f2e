import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createClient } from "pipit";
import { grpc } from "pipit/grpc";
import { Bench } from "../bench.gen.ts";
import type { Program } from "../../support/processes.ts";
import { newToken } from "../tokens.ts";
import type { counters } from "./shared.ts";

/**
 * Throws unless a gateway has traced and intercepted each of its `calls` once, and rejects forged tokens and invalid requests.
 * The backend checks the client's interceptor, by failing calls without a request id. Deadline propagation is not checked.
 */
export async function verifyGateway(gateway: Program, calls: number, certificate: string): Promise<void> {
  const { serverSpans, clientSpans, interceptedCalls } = (await gateway.ask("counters")) as typeof counters;
  assert.deepEqual(
    { serverSpans, clientSpans, interceptedCalls },
    { serverSpans: calls, clientSpans: calls, interceptedCalls: calls },
  );
  const transport = grpc({ tls: { ca: readFileSync(certificate) } });
  const client = createClient({ target: `127.0.0.1:${gateway.port}`, transport });
  const contact = { type: "nick", value: "countess" } as const;
  const echo = async (name: string, authorization: string) =>
    client.service(Bench).echo({ profile: { name, weight: 61.5, contact } }, { metadata: { authorization } });
  try {
    const token = newToken();
    assert.deepEqual((await echo("Ada", token)).profile?.contact, contact);
    await assert.rejects(echo("Ada", newToken().slice(0, 100) + token.slice(100)), { code: "unauthenticated" });
    await assert.rejects(echo("", token), { code: "invalid_argument" });
  } finally {
    await client.close();
  }
}
