/// <reference lib="esnext.temporal" />
// A server and a caller that pass Temporal values. Each line of input is a `CalendarCommand`.
import { createInterface } from "node:readline";
import { createClient, createServer, memoryReplyStore, type RpcError, service, tcp, unary } from "pipit";
import { http } from "pipit/http";
import { createFetchClient } from "pipit/http/client";
import * as z from "zod";

/**
 * A server prints its address, a caller its results, and `digests` what the server's reply store was asked for.
 * `declares` is the type of the contract's field. Only today's release can declare the class.
 */
export type CalendarCommand =
  | { readonly role: "server"; readonly declares: Declared }
  | { readonly role: "caller"; readonly declares: Declared; readonly target: string }
  | { readonly role: "digests" };

type Declared = "text" | "class";

const day = Temporal.PlainDate.from("2030-01-31");
const timeoutMs = 120_000;
const digests: unknown[] = [];

function contractOf(declares: Declared) {
  const Visit: z.ZodType = z.object({ day: declares === "text" ? z.iso.date() : z.instanceof(Temporal.PlainDate) });
  return service("earlier.Calendar", { book: unary(Visit, Visit, { idempotency: "once" }), untyped: unary() });
}

async function serve(declares: Declared): Promise<string> {
  const replyStore = memoryReplyStore();
  const claim = replyStore.claim.bind(replyStore);
  replyStore.claim = (request) => (digests.push(request.valueDigest), claim(request));
  const server = createServer({ replyStore, onError() {} });
  server.handle(contractOf(declares), { book: () => ({ day }), untyped: () => ({ day }) });
  return `127.0.0.1:${(await server.listen({ transport: [tcp(), http()] })).port}`;
}

async function call(declares: Declared, target: string): Promise<Record<string, string>> {
  const Calendar = contractOf(declares);
  await using client = createClient({ target, defaults: { timeoutMs } });
  const [native, page] = [
    client.service(Calendar),
    createFetchClient(Calendar, { url: `http://${target}`, timeoutMs }),
  ];
  const describe = (reply: Promise<unknown>): Promise<string> =>
    reply.then(
      (visit) => (day.equals((visit as { day: string }).day) ? typeof (visit as { day: unknown }).day : "another day"),
      ({ message }: RpcError) => /\$temporal|unsupported/i.exec(message)?.[0] ?? message,
    );
  return {
    native: await describe(native.book({ day })),
    fetch: await describe(page.book({ day })),
    untypedNative: await describe(native.untyped({ day })),
    untypedFetch: await describe(page.untyped({ day })),
  };
}

function run(command: CalendarCommand): unknown {
  if (command.role === "digests") return digests.splice(0);
  return command.role === "server" ? serve(command.declares) : call(command.declares, command.target);
}

console.log("0");
for await (const line of createInterface(process.stdin))
  console.log(JSON.stringify(await run(JSON.parse(line) as CalendarCommand)));
process.exit();
