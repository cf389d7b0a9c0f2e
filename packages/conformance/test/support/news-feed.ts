import {
  type CallOptions,
  type Channel,
  channel,
  type Implementation,
  resumeStream,
  type RpcError,
  serverStream,
  service,
  string,
  struct,
} from "pipit";
import { Probe } from "./contracts.ts";
import type { World } from "./world.ts";

const Text = struct({ text: string });
type Text = { text: string };
type Watch = (request: Text, options?: CallOptions) => AsyncIterable<Text>;

/** A part of {@link Probe}, with a subscription. Clients use `Probe` itself, since they need not know the flag. */
export const News = service(Probe.name, {
  items: serverStream(Text, Text, { subscription: true, idempotency: "safe" }),
  plain: Probe.methods.plain,
});

/** Serves {@link News}. Its subscriptions are quiet until the test publishes an item. */
export class NewsFeed {
  readonly #channels = new Set<Channel<Text>>();
  readonly handlers: Implementation<typeof News> = {
    items: (_, { signal }) => this.#watch(signal),
    plain: (request) => request,
  };
  /** How many handlers have started so far. */
  started = 0;

  /** How many handlers are running. */
  get open(): number {
    return this.#channels.size;
  }

  publish(text: string): void {
    for (const items of this.#channels) void items.send({ text });
  }

  async *#watch(signal: AbortSignal): AsyncGenerator<Text> {
    const items = channel<Text>({ signal });
    this.started++;
    this.#channels.add(items);
    try {
      yield* items;
    } finally {
      this.#channels.delete(items);
    }
  }
}

/** What a caller has seen of its subscription so far. */
export interface Subscriber {
  readonly items: string[];
  error?: RpcError;
  cancel(): void;
}

/** Reads a subscription in the background. */
export function subscribe(watch: Watch, user = "ada"): Subscriber {
  const controller = new AbortController();
  const subscriber: Subscriber = { items: [], cancel: () => controller.abort() };
  async function read(): Promise<void> {
    const options = { signal: controller.signal, metadata: { authorization: user } };
    for await (const { text } of watch({ text: "" }, options)) subscriber.items.push(text);
  }
  read().catch((error: RpcError) => (subscriber.error = error));
  return subscriber;
}

/** Wraps a method in `resumeStream`, with short delays. Its timers keep no failed test alive. */
export function resuming({ clock }: World, watch: Watch): Watch {
  const background: World["clock"] = {
    now: () => clock.now(),
    soon: (fn) => clock.soon(fn),
    after: (delayMs, fn) => clock.after(delayMs, fn, { background: true }),
  };
  return (request, options) =>
    resumeStream(watch, () => request, { ...options, clock: background, backoff: { baseMs: 5 } });
}
