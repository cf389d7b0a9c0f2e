/** The page of the browser benchmark: one client per system, and the loop that calls it. */
import { createClient as createConnectClient } from "@connectrpc/connect";
import { createConnectTransport } from "@connectrpc/connect-web";
import { createTRPCClient, createWSClient, wsLink } from "@trpc/client";
import { createClient } from "pipit";
import { createFetchClient, webSocket } from "pipit/http/client";
import { connectService } from "../http/connect-service.ts";
import { Bench } from "../http/contract.ts";
import { samples } from "../http/messages.ts";
import type { router } from "../http/trpc-router.ts";
import { names, orders } from "../rpc/varied-requests.ts";
import { cycle } from "../support/cycle.ts";

type Method = keyof typeof samples;
type Caller = Record<Method, (request: never) => Promise<unknown>>;

const { origin } = (globalThis as unknown as { location: { origin: string } }).location;
const trpcLink = wsLink({ client: createWSClient({ url: `${origin.replace("http", "ws")}/trpc` }) });
const trpc = createTRPCClient<typeof router>({ links: [trpcLink] });

const clients = {
  "Pipit, WebSocket": createClient({ target: "/pipit", transport: webSocket() }).service(Bench),
  "tRPC wsLink": { hello: trpc.hello.mutate, echo: trpc.echo.mutate },
  "Pipit, fetch client": createFetchClient(Bench, { url: "/pipit" }),
  "connect-web": createConnectClient(
    connectService,
    createConnectTransport({ baseUrl: "/connect" }),
  ) as unknown as Caller,
} satisfies Record<string, Caller>;

const nextRequest = { hello: cycle(names.map((name) => ({ name }))), echo: cycle(orders) };

/** The name of a client. */
export type System = keyof typeof clients;

/** Returns one reply, for the driver to check. */
export function reply(system: System, method: Method): Promise<unknown> {
  return clients[system][method](samples[method].request as never);
}

/** Keeps `concurrency` calls open for `durationMs`. Returns the number of calls. */
export async function run(system: System, method: Method, concurrency: number, durationMs: number): Promise<number> {
  let calls = 0;
  let isOver = false;
  setTimeout(() => (isOver = true), durationMs);
  const loop = async (): Promise<void> => {
    // oxlint-disable-next-line no-unmodified-loop-condition -- the timer sets it
    for (; !isOver; calls++) await clients[system][method](nextRequest[method]() as never);
  };
  await Promise.all(Array.from({ length: concurrency }, loop));
  return calls;
}
