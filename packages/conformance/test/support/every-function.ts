// A client, a server and calls that use every function that a user can give them. Each function reports to a `Seen`.
import assert from "node:assert/strict";
import { checked, type StandardSchemaV1 } from "@pipit/codec";
import { subscribe, unsubscribe } from "node:diagnostics_channel";
import {
  broadcast,
  type CallOptions,
  type Context,
  databaseReplyStore,
  failback,
  failsafe,
  type Interceptor,
  type InterceptorReply,
  memoryReplyStore,
  type PipitClient,
  type Registry,
  type ReplyStore,
  resumeStream,
  RpcError,
  type Server,
  serverStream,
  service,
  string,
  type Transport,
  unary,
} from "pipit";
import { encodeMessage } from "@pipit/protocol";
import { roundRobin } from "pipit/balancer";
import { Probe } from "./contracts.ts";
import { memoryDatabase } from "./memory-database.ts";
import { functions, place, type Seen } from "./async-context.ts";
import type { World } from "./world.ts";

/** What the first attempt of a `safe` call meets. */
export type FirstAttempt = "fails" | "is slow";

export function clientOf(world: World, registry: Registry, seen: Seen, firstAttempt?: FirstAttempt): PipitClient {
  const client = world.client(
    { registry: seen.noting("ClientOptions.target", registry) },
    {
      transport: transportOf(world, seen),
      credentials: {
        allowPlaintext: true,
        metadata: () => (seen.note("ClientOptions.credentials"), { token: place.getStore() ?? "nobody" }),
      },
      observer: { clientCall: () => (seen.note("ClientOptions.observer"), undefined) },
      serverName: () => (seen.note("ClientOptions.serverName"), undefined),
      balancer: (context) => seen.noting("ResilienceOptions.balancer", roundRobin(context)),
      ...(firstAttempt === "is slow" ? { hedge: { initialDelayMs: 5 } } : {}),
    },
  );
  return client.use(interceptor(seen, "client.use", (_, next) => next()));
}

/** It encodes a request where the call is made, as getters of that are the caller's code. */
function transportOf(world: World, seen: Seen): Transport {
  const { client } = world.transports;
  const encodeRequest: Transport["encodeRequest"] = (method, request) => {
    seen.note("encodeRequest of a transport");
    return client.encodeRequest?.(method, request) ?? encodeMessage(method, "request", request);
  };
  const noted = seen.noting("ClientOptions.transport", client);
  return new Proxy(noted, {
    get: (target, key) => (key === "encodeRequest" ? encodeRequest : Reflect.get(target, key)),
  });
}

/** Keeps Alice's replies in memory, and those of the others in a database. */
function replyStoreOf(world: World, seen: Seen): ReplyStore {
  const functionsOfDatabase = Object.entries(memoryDatabase()).map(([name, working]) => [
    name,
    (...given: unknown[]) => (seen.note(`DatabaseReplyStoreOptions.${name}`), Reflect.apply(working, undefined, given)),
  ]);
  const inDatabase = databaseReplyStore(Object.fromEntries(functionsOfDatabase));
  const inMemory = memoryReplyStore({ clock: world.clock });
  return { claim: (request) => (request.key === "alice" ? inMemory : inDatabase).claim(request) };
}

export function serverOf(world: World, registry: Registry, seen: Seen, firstAttempt?: FirstAttempt): Server {
  const server = world.server({
    registry: seen.noting("ServerOptions.registry", registry),
    replyStore: seen.noting("ServerOptions.replyStore", replyStoreOf(world, seen)),
    observer: { serverCall: () => (seen.note("ServerOptions.observer"), undefined) },
    authenticate: () => seen.note("ServerOptions.authenticate"),
    identify: () => (seen.note("ServerOptions.identify"), "user"),
    authorize: () => (seen.note("ServerOptions.authorize"), true),
    callerKey: () => (seen.note("ServerOptions.callerKey"), ""),
    onError: () => seen.note("ServerOptions.onError"),
    // On a busy machine, calls would wait in the backlog, and some would be cancelled before their handler runs.
    overloadProtection: false,
  });
  const inHandler = (user: string | undefined, next: () => Promise<InterceptorReply>): Promise<InterceptorReply> =>
    place.run(`handler of ${user}`, next);
  server.use(interceptor(seen, "server.use", inHandler));
  const echo = ({ text }: { text: string }, { metadata, replyMetadata }: Context): { text: string } => {
    if (text === "opens a connection") return { text };
    seen.note("handler");
    replyMetadata.set("some", "thing");
    assert.equal(metadata.text("token"), metadata.text("user"));
    return { text };
  };
  server.handle(validatedBy(seen, " at the server"), {
    find(text: string, context: { error(name: string, data: unknown): Error }) {
      if (text === "throw") throw context.error("wrong", text);
      return text;
    },
    list: (text: string) => [text],
  });
  return server.handle(Probe, {
    once: echo,
    async safe(request: { text: string }, context: Context) {
      const reply = echo(request, context);
      if (request.text === "fail") throw new RpcError("unavailable", "Never");
      if (firstAttempt === undefined || context.attempt > 1) return reply;
      if (firstAttempt === "fails") throw new RpcError("unavailable", "Try again");
      await new Promise<void>((resolve) => world.clock.after(world.span(50), resolve));
      return reply;
    },
    async plain(request: { text: string }, context: Context) {
      if (request.text === "throw") throw new Error("A bug");
      if (request.text !== "wait") return echo(request, context);
      return new Promise((resolve) => {
        context.signal.addEventListener("abort", () => {
          seen.note("listener of context.signal");
          resolve(request);
        });
        seen.waiting.get(context.metadata.text("user"))?.abort();
      });
    },
    async *chat(requests: AsyncIterable<{ text: string }>) {
      try {
        for await (const request of requests) {
          seen.note("stream of replies");
          yield request;
        }
      } finally {
        seen.note("end of a stream of replies");
      }
    },
  } as never);
}

/** A contract with validators, as Zod's schemas are. */
function validatedBy(seen: Seen, repliesAt = "") {
  const noting = (what: string) => {
    const validate = (value: unknown): { value: unknown } => (seen.note(`validator of ${what}`), { value });
    return checked(string, { "~standard": { version: 1, vendor: "test", validate } } satisfies StandardSchemaV1);
  };
  return service("laws.Validated", {
    find: unary(noting("a request"), noting(`a reply${repliesAt}`), {
      errors: { wrong: noting(`an error${repliesAt}`) },
    }),
    list: serverStream(string, noting(`an item${repliesAt}`)),
  });
}

/** Makes calls with every function that belongs to one. */
export function callAll(
  world: World,
  client: PipitClient,
  user: string,
  seen: Seen,
  overrides?: CallOptions,
): Promise<unknown>[] {
  const options: CallOptions = {
    metadata: { user },
    waitForReady: true,
    timeoutMs: world.span(5000),
    onMetadata: () => seen.note("CallOptions.onMetadata"),
    onEnd: () => seen.note("CallOptions.onEnd"),
    ...overrides,
  };
  const { methods } = Probe;
  const fallback = (): { text: string } => (seen.note("ResilienceOptions.fallback"), { text: "instead" });
  const onResult = (): void => seen.note("BroadcastOptions.onResult");
  const replies = client.call(methods.chat, requestsOf(seen), options);
  const validated = validatedBy(seen).methods;
  const items = client.call(validated.list, user, options);
  const aborted = new AbortController();
  seen.waiting.set(user, aborted);
  const short = { ...options, timeoutMs: world.span(60) };
  const givenUp = new Promise<void>((resolve, reject) => {
    const onGiveUp = (): void => (seen.note("FailbackOptions.onGiveUp"), resolve());
    const later = failback(client, methods.safe, { ...short, onGiveUp, intervalMs: 1, maxTries: 2 });
    later.call({ text: "fail" }).then((reply) => reply && resolve(), reject);
  });
  return [
    client
      .call(methods.safe, { text: user }, options)
      // Now that there are servers.
      .then(() => broadcast(client, methods.safe, { text: user }, { ...options, onResult })),
    client.call(methods.once, { text: user }, { ...options, idempotencyKey: user }),
    client.service(Probe, { fallback }).plain({ text: "throw" }, options),
    failsafe(
      client,
      methods.plain,
      { text: "throw" },
      { ...options, onError: () => seen.note("FailsafeOptions.onError") },
    ),
    client.call(methods.plain, { text: "wait" }, { ...options, signal: aborted.signal }).catch(() => undefined),
    place.run("whoever reads", async () => {
      for await (const _ of replies) break;
      for await (const _ of items);
    }),
    client.call(validated.find, user, options),
    client.call(validated.find, "throw", options).catch(() => undefined),
    givenUp,
    restartOnce(seen, world),
  ];
}

async function restartOnce(seen: Seen, { clock }: World): Promise<void> {
  async function* fail(): AsyncGenerator {
    throw new RpcError("unavailable", "Lost");
  }
  const items = resumeStream(fail, () => undefined, {
    clock,
    backoff: { baseMs: 1 },
    shouldRestart: (_, failures) => (seen.note("ResumeOptions.shouldRestart"), failures < 2),
    onRestart: () => seen.note("ResumeOptions.onRestart"),
  });
  await assert.rejects(items.next());
}

function* requestsOf(seen: Seen): Generator<{ text: string }> {
  try {
    for (;;) {
      seen.note("stream of requests");
      yield { text: "x".repeat(10_000) };
    }
  } finally {
    seen.note("end of a stream of requests");
  }
}

/** An interceptor that passes streams through a generator of its own. */
function interceptor(
  seen: Seen,
  name: string,
  around: (user: string | undefined, next: () => Promise<InterceptorReply>) => Promise<InterceptorReply>,
): Interceptor {
  return async (request, next) => {
    if (!request.streaming && (request.message as { text: string }).text === "opens a connection") return next(request);
    seen.note(name);
    const reply = await around(request.metadata.text("user"), () => next(request));
    return reply.streaming
      ? { ...reply, messages: passing(reply.messages, () => seen.note(`${name}: stream`)) }
      : reply;
  };
}

async function* passing(messages: AsyncIterable<unknown>, note: () => void): AsyncGenerator<unknown> {
  for await (const message of messages) {
    note();
    yield message;
  }
}

/** Notes what subscribers of the diagnostics channels see. Returns a function that stops it. */
export function watchChannels(seen: Seen): () => void {
  const names = Object.keys(functions).filter((name) => name.startsWith("pipit:"));
  const watchers = names.map((name) => [name, (): void => seen.note(name)] as const);
  for (const [name, watch] of watchers) subscribe(name, watch);
  return () => {
    for (const [name, watch] of watchers) unsubscribe(name, watch);
  };
}
