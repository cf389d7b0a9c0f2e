/** Real calls from a client of one version of a handwritten file to a server of another. */
import type { Method } from "@pipit/core";
import { createClient, createServer, isRpcError, RpcError } from "pipit";
import { contractOf } from "./api.ts";
import type { Version } from "./edits.ts";
import type { Language } from "./files.ts";

type Order = Readonly<Record<string, string | undefined>>;

/** Calls each method of `old`, and describes the first failed call or changed value. */
export async function findHarm(language: Language, old: Version, now: Version): Promise<string | undefined> {
  const { part } = old;
  let [sent, handled]: Order[] = [];
  function run(request: Order): Order | undefined {
    handled = request;
    if (part === "error") throw new RpcError("not_found", "Refused", { error: "order", data: sent });
    return part === "reply" ? sent : {};
  }
  const handlers = { run, ...Object.fromEntries(now.inherited.map((name) => [name, () => ({})])) };
  await using server = createServer().handle(contractOf(now), handlers as never);
  const { port } = await server.listen({ host: "127.0.0.1", port: 0, transport: language.transport(now.text) });
  await using client = createClient({ target: `127.0.0.1:${port}`, transport: language.transport(old.text) });
  const { methods } = contractOf(old);
  const call = async (name: string, request: Order): Promise<unknown> =>
    client.call(methods[name] as Method, request as never, { timeoutMs: 120_000 });

  const [writer, reader] = part === "request" ? [old, now] : [now, old];
  const kept = writer.fields.filter(({ name }) => reader.fields.some((field) => field.name === name));
  try {
    for (const name of old.inherited) await call(name, {});
    for (sent of ordersOf(writer, reader)) {
      const reply = await call("run", part === "request" ? sent : {}).catch(dataOf);
      const got = (part === "request" ? handled : reply) as Order;
      for (const { name, type } of kept) {
        const valueIn = (order: Order, { text }: Version): string | undefined =>
          order[name] ?? (type === "State" ? language.defaultIn(text) : undefined);
        const [meant, read] = [valueIn(sent, writer), valueIn(got, reader)];
        if (meant !== read) return `sent ${JSON.stringify(sent)}, but ${name} changed from ${meant} to ${read}`;
      }
    }
    return undefined;
  } catch (error) {
    return `a call failed with ${String(error)}`;
  }
}

/** Full orders with each enum value that both versions have, and one without its optional fields. */
function ordersOf({ fields, values }: Version, reader: Version): Order[] {
  // The check of the snapshot judges the values that only the writer has.
  const shared = values.filter((value) => reader.values.includes(value));
  const orderOf = (present: Version["fields"], value: string | undefined): Order =>
    Object.fromEntries(present.map(({ name, type }) => [name, type === "State" ? value : name]));
  const required = fields.filter(({ isRequired }) => isRequired);
  return [...shared.map((value) => orderOf(fields, value)), orderOf(required, shared[0])];
}

function dataOf(error: unknown): unknown {
  if (isRpcError(error) && !error.dataLoss && error.data !== undefined) return error.data;
  throw error;
}
