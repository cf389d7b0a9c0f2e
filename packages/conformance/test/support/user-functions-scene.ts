// The servers, the client and the calls for a row of user-functions-in-calls.ts.
import assert from "node:assert/strict";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import {
  type CallOptions,
  type ClientOptions,
  type Context,
  isRpcError,
  memoryRegistry,
  type PipitClient,
  type Server,
  type ServerAddress,
  type ServerOptions,
} from "pipit";
import { place } from "./async-context.ts";
import { Probe } from "./contracts.ts";
import type { FailingHook } from "./failing-hook.ts";
import { type CallRow, drain, message, readOne, type Setup } from "./user-functions-in-calls.ts";
import type { World } from "./world.ts";

const { methods } = Probe;

/** Creates a server with the row's contract, handlers and interceptor. `reply` answers for the other handlers. */
export function serverOf(world: World, setup: Setup, options: ServerOptions, reply: () => unknown): Server {
  const sum = async (requests: AsyncIterable<unknown>): Promise<unknown> => {
    for await (const _ of requests);
    return reply();
  };
  const handlers = { plain: reply, safe: reply, once: reply, items: () => [reply()], sum, ...setup.handlers };
  const contract = setup.contract ?? Probe;
  const served = Object.entries(handlers).filter(([name]) => name in contract.methods);
  const server = world.server(options).handle(contract, Object.fromEntries(served) as never);
  return setup.serverInterceptor === undefined ? server : server.use(setup.serverInterceptor);
}

/** Makes the call that triggers the row's function. */
export async function callOf(setup: Setup, client: PipitClient, options: CallOptions): Promise<unknown> {
  return setup.call?.(client, options) ?? client.call(methods.plain, message, options);
}

/** What a test changes in a {@link Scene}. */
export interface SceneOptions {
  readonly client?: Omit<ClientOptions, "target"> | undefined;
  /** Runs when a server identifies the caller. */
  readonly onIdentify?: () => void;
  /** Runs at the end of each attempt of a `safe` call, and may delay or fail it. */
  readonly afterSafeAttempt?: (context: Context) => unknown;
}

/** Runs a row whose function works. The client, the servers and each handler have async contexts of their own. */
export class Scene implements Disposable {
  readonly client: PipitClient;
  readonly #world: World;
  readonly #row: CallRow;
  readonly #setup: Setup;
  readonly #options: SceneOptions;
  readonly #registry: NonNullable<Setup["registry"]>;
  /** By user: cancels the call whose handler waits for that. */
  readonly #waiting = new Map<string | undefined, AbortController>();

  constructor(world: World, row: CallRow, hook: FailingHook, options: SceneOptions = {}) {
    const setup = place.run("setup", () => row.setup(hook, world));
    this.#world = world;
    this.#row = row;
    this.#setup = setup;
    this.#options = options;
    this.#registry = setup.registry ?? memoryRegistry();
    if (setup.subscriber !== undefined) subscribe(setup.subscriber.channel, setup.subscriber.onMessage);
    const credentials = { allowPlaintext: true, metadata: () => ({ token: place.getStore() ?? "" }) };
    const target = { registry: this.#registry, filter: setup.filter };
    this.client = place.run("client", () => world.client(target, { credentials, ...options.client, ...setup.client }));
    this.client.use(setup.clientInterceptor ?? ((request, next) => next(request)));
  }

  server(): Server {
    const setup = this.#setup;
    const options: ServerOptions = {
      registry: this.#registry,
      // On a busy machine, calls would wait in the backlog, and some would be cancelled before their handler runs.
      overloadProtection: false,
      ...setup.server,
      maxConcurrentCalls: undefined,
      identify: (...given) => (this.#options.onIdentify?.(), setup.server?.identify?.(...given) ?? "user") as never,
    };
    const handlers = this.#handlers();
    const server = place.run("server", () => serverOf(this.#world, { ...setup, handlers }, options, () => message));
    return server.use((request, next) => place.run(`handler of ${request.metadata.text("user")}`, () => next(request)));
  }

  listen(server: Server): Promise<ServerAddress> {
    const transport = this.#setup.serverTransport ?? this.#world.transports.server;
    return place.run("listener", () => server.listen({ transport }));
  }

  /**
   * Makes the row's call in the async context `user`. If any call triggers the row, also makes one of each kind.
   * @returns the calls, which reject only with an error that the row does not expect
   */
  call(user: string, overrides: CallOptions): Promise<unknown>[] {
    const { client } = this;
    const setup = this.#setup;
    const options = { metadata: { user }, waitForReady: true, ...setup.options, ...overrides };
    return place.run(user, () => {
      const own = allowing(this.#row.next, callOf(setup, client, options));
      if (setup.call !== undefined || setup.contract !== undefined) return [own];
      const waiting = new AbortController();
      this.#waiting.set(user, waiting);
      return [
        own,
        client.call(methods.safe, message, options),
        client.call(methods.once, message, options),
        allowing("internal", client.call(methods.declared, message, options)),
        allowing("cancelled", client.call(methods.quick, message, { ...options, signal: waiting.signal })),
        drain(client.call(methods.items, message, options)),
        readOne(client.call(methods.chat, [message, message], options)),
      ];
    });
  }

  [Symbol.dispose](): void {
    const { subscriber } = this.#setup;
    if (subscriber !== undefined) unsubscribe(subscriber.channel, subscriber.onMessage);
  }

  #handlers(): NonNullable<Setup["handlers"]> {
    const ownSafe = this.#setup.handlers?.safe as ((request: unknown, context: Context) => unknown) | undefined;
    return {
      declared: () => Promise.reject(new Error("A bug")),
      quick: (_: unknown, { signal, metadata }: Context) =>
        new Promise((resolve) => {
          signal.addEventListener("abort", () => resolve(message));
          this.#waiting.get(metadata.text("user"))?.abort();
        }),
      chat: (requests: AsyncIterable<unknown>) => requests,
      ...this.#setup.handlers,
      safe: async (request: unknown, context: Context) => {
        const { metadata, replyMetadata } = context;
        replyMetadata.set("name", "value");
        // No call gets the credentials of another user's context.
        if (metadata.has("token") && metadata.has("user")) assert.equal(metadata.text("token"), metadata.text("user"));
        await ownSafe?.(request, context);
        await this.#options.afterSafeAttempt?.(context);
        return message;
      },
    };
  }
}

/** Resolves if `call` succeeds, or fails with `code`. */
export function allowing(code: string | undefined, call: Promise<unknown>): Promise<unknown> {
  return call.catch((error: unknown) => {
    if (!isRpcError(error) || error.code !== code) throw error;
  });
}
