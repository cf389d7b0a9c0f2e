import type { Context } from "pipit";
import type { Transaction } from "../../once/database.ts";
import type { Call } from "../history.ts";
import type { Environment } from "./environment.ts";
import type { Message } from "./protocols.ts";
import type { Resources } from "./resources.ts";

/** What `authenticate` and `identify` return. */
export const knownCaller = "known";
/** The number of items in a finite stream, in either direction. */
export const itemCount = 2;
const subscriptionIntervalMs = 4000;

/** The handlers of one server. They record each run. */
export class Handlers {
  openStreams = 0;
  readonly #environment: Environment;
  readonly #resources: Resources;
  readonly #serverId: string;

  constructor(environment: Environment, resources: Resources, serverId: string) {
    this.#environment = environment;
    this.#resources = resources;
    this.#serverId = serverId;
  }

  plain(request: Message, context: Context): Message | Promise<Message> {
    this.#record(request, context);
    if (request.value === 0) return request;
    return this.#environment.sleep(request.value, this.#resources.host).then(() => request);
  }

  readonly safe: Handlers["plain"] = this.plain.bind(this);
  readonly side: Handlers["plain"] = this.plain.bind(this);

  once(request: Message, context: Context): Message | Promise<Message> {
    const call = this.#environment.history.calls[request.id] as Call;
    if (this.#environment.database !== undefined)
      (context.transaction as Transaction).writes.push(() => call.commitCount++);
    return this.plain(request, context);
  }

  async tell(request: Message, context: Context): Promise<void> {
    await this.plain(request, context);
  }

  list(request: Message, context: Context): AsyncIterable<Message> {
    this.#record(request, context);
    return this.#items(request.id, itemCount, request.value / itemCount);
  }

  follow(request: Message, context: Context): AsyncIterable<Message> {
    this.#record(request, context);
    return this.#items(request.id, Number.POSITIVE_INFINITY, subscriptionIntervalMs);
  }

  async upload(requests: AsyncIterable<Message>, context: Context): Promise<Message | undefined> {
    const received: Message[] = [];
    this.openStreams++;
    try {
      for await (const request of requests) {
        if (received.length === 0) this.#record(request, context);
        received.push(request);
      }
    } finally {
      this.openStreams--;
    }
    if (received.length !== itemCount) this.#environment.history.fail({ rule: "a broken upload looks complete" });
    return received[0];
  }

  async *#items(id: number, count: number, intervalMs: number): AsyncIterable<Message> {
    this.openStreams++;
    try {
      for (let index = 0; index < count; index++) {
        yield { id, value: index };
        await this.#environment.sleep(intervalMs, this.#resources.host);
      }
    } finally {
      this.openStreams--;
    }
  }

  #record({ id }: Message, context: Context & { readonly user?: unknown }): void {
    const { history, options, clock } = this.#environment;
    const { host, closedAtMs } = this.#resources;
    if (host.isGone) return;
    const call = history.calls[id] as Call;
    call.runs.push(this.#serverId);
    this.#environment.reach("handler", `of call ${id} on ${this.#serverId}`);
    if (closedAtMs !== undefined)
      history.fail({ rule: "a handler starts after close()", call, lateMs: clock.now() - closedAtMs });
    if (options.authenticate && context.peer.identity !== knownCaller)
      history.fail({ rule: "a handler runs without authenticate", call });
    if (options.identify && context.user !== knownCaller)
      history.fail({ rule: "a handler runs without identify", call });
  }
}
