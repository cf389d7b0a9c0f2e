/** A real server and client on loopback. */
import { createClient, createServer, isRpcError, tcp, type Transport } from "pipit";
import { grpc } from "pipit/grpc";
import { http } from "pipit/http";
import { parseProto } from "pipit/protobuf";
import { parseThrift, thrift } from "pipit/thrift";
import { ack, contractOf } from "./contracts.ts";
import type { Scenario } from "./model.ts";

/** What the receiver of a message got, or why the start or the call was refused. */
export type Outcome = { readonly got: unknown } | { readonly refused: string };

interface Api {
  run(request: unknown, options: { timeoutMs: number }): Promise<unknown>;
}

/** Sends each value over the native protocol. */
export function sendNatively(scenario: Scenario): Promise<Outcome[]> {
  return send(scenario, tcp);
}

/** Sends each value over the scenario's protocol, with the file `text`. */
export function sendWithFile(scenario: Scenario, text: string): Promise<Outcome[]> {
  if (scenario.protocol === "thrift") {
    const idl = parseThrift(text);
    return send(scenario, () => thrift({ idl }));
  }
  const proto = parseProto(text);
  return send(scenario, () =>
    scenario.protocol === "grpc" ? grpc({ proto }) : http({ proto, encoding: "protojson" }),
  );
}

async function send(scenario: Scenario, transport: () => Transport): Promise<Outcome[]> {
  const { part, values } = scenario;
  const contract = contractOf(scenario);
  let reply: unknown = ack;
  // A handler that ran has its request, even if the call then fails.
  const requests: unknown[] = [];
  const run = (request: unknown): unknown => {
    requests.push(request);
    return reply;
  };
  await using server = createServer({ onError: () => undefined }).handle(contract, { run } as never);
  const port = await server
    .listen({ host: "127.0.0.1", port: 0, transport: transport() })
    .then((at) => at.port, refusal);
  if (typeof port === "object") return values.map(() => port);

  await using client = createClient({
    target: `127.0.0.1:${port}`,
    transport: transport(),
    breaker: false,
    ejection: false,
  });
  const api = client.service(contract) as unknown as Api;
  const outcomes: Outcome[] = [];
  for (const value of values) {
    if (part === "reply") reply = structuredClone(value);
    const call = api.run(part === "request" ? structuredClone(value) : ack, { timeoutMs: 120_000 });
    const outcome = await call.then((got) => ({ got }), refusal);
    outcomes.push(part === "request" && requests.length > 0 ? { got: requests.pop() } : outcome);
  }
  return outcomes;
}

/** Rethrows any error that is not Pipit's refusal of a contract or a value. */
function refusal(error: unknown): { readonly refused: string } {
  if (!isRpcError(error) || !["failed_precondition", "invalid_argument", "internal"].includes(error.code)) throw error;
  return { refused: error.message };
}
