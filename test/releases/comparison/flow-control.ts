import {
  bytes,
  type Client,
  clientStream,
  type Server,
  serverStream,
  service,
  string,
  struct,
  u32,
  unary,
} from "pipit";
import { burst, itemsOf, type Program, replyOrCode } from "./program.ts";
import { roundTripMs, type Simulation, simulated } from "./simulation.ts";

const Store = service("compared.Store", { put: unary(bytes, string) });
const Jobs = service("compared.Jobs", { run: serverStream(bytes, string) });
const Feed = service("compared.Feed", { read: serverStream(struct({ count: u32, size: u32 }), bytes) });
const Uploads = service("compared.Uploads", { send: clientStream(bytes, u32) });

/** Sixty of these requests exceed {@link smallBudget}, as larger ones exceed the default. */
const file = new Uint8Array(100_000);
const smallBudget = { limits: { maxProcessReassemblyBytes: 8 * 1024 * 1024 } };
const longTimeout = { timeoutMs: 300_000 };
const slowMs = 12_000;

/** Starts a store whose calls take `delayMs`, and connects to it. */
async function connectedStore(
  simulation: Simulation,
  delayMs: number,
): Promise<{ server: Server; store: Client<typeof Store> }> {
  const server = await simulation.serve("store", Store, { put: () => simulation.sleep(delayMs).then(() => "ok") });
  const store = simulation.connect(["store"]).service(Store);
  await store.put(new Uint8Array(1), longTimeout);
  return { server, store };
}

/** Sends large requests to a gateway, whose handlers await `work`. */
async function largeRequests(simulation: Simulation, work: () => Promise<unknown>): Promise<{ results: string[] }> {
  await simulation.serve("gateway", Store, { put: () => work().then(() => "ok") }, smallBudget);
  const gateway = simulation.connect(["gateway"]).service(Store);
  return { results: await burst(60, () => gateway.put(file, longTimeout)) };
}

/** Programs about large requests, bursts, backpressure and graceful shutdown. */
export const flowControlPrograms: Readonly<Record<string, Program>> = {
  "large requests to slow handlers": simulated((simulation) =>
    largeRequests(simulation, () => simulation.sleep(slowMs)),
  ),

  "large requests that wait for a slow backend": simulated(async (simulation) => {
    const { store } = await connectedStore(simulation, slowMs);
    return largeRequests(simulation, () => store.put(new Uint8Array(1), longTimeout));
  }),

  "large requests to streams that report progress": simulated(async (simulation) => {
    async function* run(): AsyncGenerator<string> {
      for (let ms = 0; ms < slowMs; ms += 1000) yield simulation.sleep(1000).then(() => "ok");
    }
    await simulation.serve("jobs", Jobs, { run }, smallBudget);
    const jobs = simulation.connect(["jobs"]).service(Jobs);
    return { results: await burst(60, async () => String((await itemsOf(jobs.run(file, longTimeout))).at(-1))) };
  }),

  "large requests that are cancelled": simulated(async (simulation) => {
    const signals: AbortSignal[] = [];
    const put = (_: Uint8Array, { signal }: { signal: AbortSignal }): Promise<string> => {
      signals.push(signal);
      return new Promise((resolve) => signal.addEventListener("abort", () => resolve("aborted")));
    };
    await simulation.serve("store", Store, { put }, smallBudget);
    const store = simulation.connect(["store"]).service(Store);
    const controller = new AbortController();
    const results = burst(100, () => store.put(file, { signal: controller.signal }));
    await simulation.sleep(2000);
    const started = signals.length;
    controller.abort();
    await simulation.sleep(2000);
    return {
      results: await results,
      "the budget delays some requests": started > 0 && started < 100,
      "all handlers are cancelled": signals.every(({ aborted }) => aborted),
    };
  }),

  "paused downloads": simulated(async (simulation) => {
    let produced = 0;
    await simulation.serve("feed", Feed, {
      *read({ count, size }) {
        const item = new Uint8Array(size);
        for (let i = 0; i < count; i++, produced++) yield item;
      },
    });
    const { read } = simulation.connect(["feed"]).service(Feed);
    const download = { count: 600, size: 50_000 };
    // A fast download lets the flow control windows grow.
    await itemsOf(read(download));
    produced = 0;
    const paused: AsyncIterator<Uint8Array>[] = [];
    while (paused.length < 3) {
      const reader = read(download)[Symbol.asyncIterator]();
      for (let i = 0; i < 10; i++) await reader.next();
      paused.push(reader);
    }
    await simulation.sleep(60_000);
    const hasBackpressure = produced < paused.length * download.count;
    const roundTrips = await simulation.roundTrips(() =>
      itemsOf(read({ count: 100, size: 1000 }, { timeoutMs: 10_000 })),
    );
    const rests = await Promise.all(paused.map((reader) => itemsOf({ [Symbol.asyncIterator]: () => reader })));
    return {
      "the producers wait": hasBackpressure,
      "another stream takes at most ten round trips": roundTrips <= 10,
      "items after the pause": rests.map(({ length }) => length),
    };
  }),

  "a paused upload": simulated(async (simulation) => {
    await simulation.serve("uploads", Uploads, {
      async send(chunks) {
        await simulation.sleep(20_000);
        return (await itemsOf(chunks)).length;
      },
    });
    let produced = 0;
    function* source(): Generator<Uint8Array> {
      for (; produced < 200; produced++) yield file;
    }
    const received = replyOrCode(simulation.connect(["uploads"]).service(Uploads).send(source()));
    await simulation.sleep(19_000);
    return { "the producer waits": produced < 100, received: await received };
  }),

  "a burst": simulated(async (simulation) => {
    const { store } = await connectedStore(simulation, 0);
    const results = burst(500, () => store.put(new Uint8Array(8000)));
    return {
      "takes at most two round trips": (await simulation.roundTrips(() => results)) <= 2,
      results: await results,
    };
  }),

  "shutdown during a burst": simulated(async (simulation) => {
    const { server, store } = await connectedStore(simulation, 100);
    const results = burst(200, () => store.put(new Uint8Array(8000)));
    await simulation.sleep(0.75 * roundTripMs);
    await server.close();
    return { results: await results, "a later call": await replyOrCode(store.put(file, { waitForReady: false })) };
  }),

  "a rolling restart during bursts": simulated(async (simulation) => {
    let runs = 0;
    const put = async (): Promise<string> => {
      runs++;
      await simulation.sleep(100);
      return "ok";
    };
    const servers = { a: await simulation.serve("a", Store, { put }), b: await simulation.serve("b", Store, { put }) };
    const store = simulation.connect(Object.keys(servers)).service(Store);
    const send = (): Promise<string[]> => burst(200, () => store.put(new Uint8Array(8000)));
    const results = [await send()];
    for (const [host, server] of Object.entries(servers)) {
      const sent = send();
      await server.close();
      await simulation.serve(host, Store, { put });
      results.push(await sent);
      await simulation.sleep(10_000);
    }
    return { results, runs };
  }),
};
