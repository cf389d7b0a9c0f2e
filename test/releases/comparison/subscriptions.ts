import { channel, type RpcError, serverStream, type ServerOptions, service, string, unary } from "pipit";
import { itemsOf, type Program, replyOrCode } from "./program.ts";
import { simulated, type Simulation } from "./simulation.ts";

const minuteMs = 60_000;

/** Starts a server with two endless streams, of which only `watch` is a subscription. */
async function startNews(simulation: Simulation, options?: ServerOptions) {
  // Declared here, since releases before 1.7 load this file too, and reject the flag.
  const News = service("compared.News", {
    watch: serverStream(string, string, { subscription: true }),
    download: serverStream(string, string),
    echo: unary(string, string),
  });
  const open = new Set<string>();
  async function* endless(name: string, { signal }: { readonly signal: AbortSignal }): AsyncGenerator<string> {
    open.add(name);
    try {
      yield name;
      yield* channel<string>({ signal });
    } finally {
      open.delete(name);
    }
  }
  const handlers = { watch: endless, download: endless, echo: (text: string) => text };
  const server = await simulation.serve("news", News, handlers, options);
  const openAfter = (ms: number): Promise<string[]> => simulation.sleep(ms).then(() => [...open].sort());
  return { server, news: simulation.connect(["news"]).service(News), openAfter };
}

const shutdown = simulated(async (simulation) => {
  const { server, news, openAfter } = await startNews(simulation);
  const streams = [itemsOf(news.watch("subscription")), itemsOf(news.download("download"))];
  const before = await openAfter(1000);
  const closed = server.close({ graceMs: minuteMs });
  const during = await openAfter(1000);
  await closed;
  return { "open before": before, "open in the grace period": during, items: await Promise.all(streams) };
});

const expiry = simulated(async (simulation) => {
  const identify = () => ({ id: "ada", expiresAtMs: Date.now() + 5 * minuteMs });
  const { server, news, openAfter } = await startNews(simulation, { identify });
  const streams = [itemsOf(news.watch("subscription")), itemsOf(news.download("download"))];
  const before = await openAfter(2 * minuteMs);
  const afterwards = await openAfter(4 * minuteMs);
  await server.close({ graceMs: 0 });
  return { "open before": before, "open afterwards": afterwards, items: await streams[0] };
});

const renewal = simulated(async (simulation) => {
  const { news } = await startNews(simulation, { identify: () => ({ id: "ada", expiresAtMs: Date.now() + minuteMs }) });
  const items = news.watch("subscription")[Symbol.asyncIterator]();
  await items.next();
  return { "may be renewed at once": await items.next().catch((error: RpcError) => error.retryAfterMs === 0) };
});

const limits = simulated(async (simulation) => {
  const { server, news, openAfter } = await startNews(simulation, { maxConcurrentCalls: 1, maxSubscriptions: 2 });
  const streams: Promise<string[]>[] = [];
  const subscribe = (name: string, signal?: AbortSignal): Promise<string[]> => {
    streams.push(itemsOf(news.watch(name, { signal })));
    return openAfter(minuteMs);
  };
  const first = new AbortController();
  await subscribe("a", first.signal);
  await subscribe("b");
  const atLimit = await subscribe("c");
  const call = await replyOrCode(news.echo("ok"));
  first.abort();
  await simulation.sleep(1000);
  const afterwards = await subscribe("d");
  await server.close({ graceMs: 0 });
  return {
    "open at the limit": atLimit,
    "a call beside them": call,
    "open after a subscriber has left": afterwards,
    items: await Promise.all(streams),
  };
});

/** Programs about `subscription: true`. */
export const subscriptionPrograms: Readonly<Record<string, Program>> = {
  "a subscription at a shutdown": shutdown,
  "a subscription whose user expires": expiry,
  "the error of an expired subscription": renewal,
  "more subscriptions than maxSubscriptions": limits,
};
