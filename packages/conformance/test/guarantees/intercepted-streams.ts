import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { channel, type Interceptor, type InterceptorReply, Metadata, RpcError } from "pipit";
import { Probe } from "../support/contracts.ts";
import { collect, deferred, failure } from "../support/outcome.ts";
import type { Guarantee } from "../support/suite.ts";
import type { World } from "../support/world.ts";

type Text = { text: string };
type Stream = AsyncIterable<unknown>;

const needs = ["streams"] as const;
const texts: readonly Text[] = ["a", "b", "c"].map((text) => ({ text }));
const quota = (): RpcError => new RpcError("failed_precondition", "Quota exceeded");

async function* copy(items: Stream | Iterable<unknown>): AsyncGenerator {
  yield* items;
}

function streamOf(reply: InterceptorReply): Stream {
  assert.ok(reply.streaming);
  return reply.messages;
}

/** An interceptor that replaces the stream of replies. */
function mapping(map: (replies: Stream) => Stream): Interceptor {
  return async (request, next) => {
    const reply = await next(request);
    return { ...reply, streaming: true, messages: map(streamOf(reply)) };
  };
}

async function connect(world: World, handlers: object, interceptor?: Interceptor, logged: unknown[] = []) {
  const server = world.server({ onError: (error) => void logged.push(error) }).handle(Probe, handlers as never);
  if (interceptor !== undefined) server.use(interceptor);
  return world.client(await world.listen(server), { retries: false }).service(Probe);
}

/**
 * Sends one request of a two-way call, and never ends its requests. The handler reads them in the background, echoes them
 * and then calls `finish`. Returns the code that its loop has thrown, if any.
 */
async function endOfLoop(
  world: World,
  interceptor: Interceptor | undefined,
  finish?: (replies: ReturnType<typeof channel>) => void,
): Promise<string | undefined> {
  const loop = deferred<string | undefined>();
  function chat(requests: Stream): Stream {
    const replies = channel<unknown>();
    async function read(): Promise<void> {
      for await (const request of requests) {
        void replies.send(request);
        finish?.(replies);
      }
    }
    read().then(
      () => loop.resolve(undefined),
      (error: RpcError) => loop.resolve(error.code),
    );
    return replies;
  }
  const requests = channel<Text>();
  void requests.send({ text: "a" });
  await world.run(collect((await connect(world, { chat }, interceptor)).chat(requests)));
  return world.run(loop.promise);
}

const earlyEnds: Readonly<Record<string, Interceptor>> = {
  "with an error": mapping(async function* (replies) {
    for await (const reply of replies) {
      yield reply;
      throw quota();
    }
  }),
  "without an error": mapping(async function* (replies) {
    for await (const reply of replies) return yield reply;
  }),
};

/** Interceptors that call the handler again after it has failed. */
const repeats: Readonly<Record<string, (requests: Stream) => () => Stream>> = {
  "the same stream": (requests) => () => requests,
  "the same wrapper": (requests) => {
    const wrapper = copy(requests);
    return () => wrapper;
  },
  "a new wrapper": (requests) => () => copy(requests),
};

function retrying(prepare: (requests: Stream) => (() => Stream) | Promise<() => Stream>): Interceptor {
  return async (request, next) => {
    assert.ok(request.streaming);
    const create = await prepare(request.messages);
    const attempt = (): Promise<InterceptorReply> => next({ ...request, messages: create() });
    return attempt().catch(attempt);
  };
}

/** A handler that fails after it has read `count` requests, and succeeds from then on. */
function failingOnce(count: number): { sum(requests: Stream): Promise<Text> } {
  let hasFailed = false;
  return {
    async sum(requests) {
      if (hasFailed) {
        let text = "";
        for await (const request of requests) text += (request as Text).text;
        return { text };
      }
      hasFailed = true;
      for (let read = 0; read < count; read++) await requests[Symbol.asyncIterator]().next();
      throw new RpcError("aborted", "Deadlock");
    },
  };
}

const denying: Interceptor = (request, next) => next(request).then(() => Promise.reject(quota()));

/** Whatever an interceptor does with a stream, no part of it passes for the whole, and no source stays open. */
export const interceptedStreams: Guarantee = (it) => {
  it("a request loop throws if an interceptor has answered before the handler starts", { needs }, async (world) => {
    const [answered, loop] = [deferred(), deferred<string>()];
    const sum = async (requests: Stream): Promise<Text> => {
      loop.resolve((await collect(requests)).error?.code ?? "complete");
      return { text: "late" };
    };
    // As a timeout with a fallback does, while a later interceptor still checks a permission.
    const answering: Interceptor = async (request, next) => {
      const runLater = async (): Promise<unknown> => (await answered.promise, next(request));
      void runLater();
      return { streaming: false, message: { text: "fallback" }, metadata: new Metadata(), trailers: new Metadata() };
    };
    const requests = channel<Text>();
    void requests.send({ text: "a" });
    assert.deepEqual(await world.run((await connect(world, { sum }, answering)).sum(requests)), { text: "fallback" });
    answered.resolve();
    assert.equal(await world.run(loop.promise), "cancelled");
  });

  for (const [how, interceptor] of Object.entries(earlyEnds)) {
    it(`a request loop throws if an interceptor ends its two-way call ${how}`, { needs }, async (world) => {
      assert.equal(await endOfLoop(world, interceptor), "cancelled");
    });
  }

  it("a request loop throws if its handler's replies fail, and ends if they end", { needs }, async (world) => {
    for (const interceptor of [undefined, mapping(copy)]) {
      assert.equal(await endOfLoop(world, interceptor, (replies) => replies.fail(quota())), "cancelled");
      assert.equal(await endOfLoop(world, interceptor, (replies) => replies.close()), undefined);
    }
  });

  for (const [what, prepare] of Object.entries(repeats)) {
    it(`an upload that a server interceptor repeats with ${what} fails once it was read`, { needs }, async (world) => {
      for (const count of [1, texts.length + 1]) {
        const logged: unknown[] = [];
        const { sum } = await connect(world, failingOnce(count), retrying(prepare), logged);
        assert.equal((await world.run(failure(sum(texts)))).code, "internal");
        assert.match(String(logged), /has been used.*read it whole/);
      }
      const { sum } = await connect(world, failingOnce(0), retrying(prepare));
      assert.deepEqual(await world.run(sum(texts)), { text: "abc" });
    });
  }

  it("a server interceptor can repeat an upload that it has read whole", { needs }, async (world) => {
    const buffering = retrying(async (requests) => {
      const { items, error } = await collect(requests);
      assert.equal(error, undefined);
      return () => copy(items);
    });
    const { sum } = await connect(world, failingOnce(2), buffering);
    assert.deepEqual(await world.run(sum(texts)), { text: "abc" });
  });

  for (const [kind, create] of [
    ["Node", () => Readable.from(texts)],
    ["web", () => Readable.toWeb(Readable.from(texts))],
  ] as const) {
    it(`a ${kind} stream that an interceptor returns for a second call fails it`, { needs }, async (world) => {
      const cached = create();
      const caching = mapping(() => cached);
      const logged: unknown[] = [];
      const { items } = await connect(world, { items: () => [] }, caching, logged);
      assert.deepEqual((await world.run(collect(items({ text: "" })))).items, texts);
      assert.equal((await world.run(collect(items({ text: "" })))).error?.code, "internal");
      assert.match(String(logged), /one stream for two calls/);
    });
  }

  it("a stream that an interceptor discards is closed, and a later read throws", { needs }, async (world) => {
    const file = Readable.from(texts);
    const discarded = deferred<Stream>();
    const replacing = mapping((replies) => (discarded.resolve(replies), copy([])));
    await world.run(collect((await connect(world, { items: () => file }, replacing)).items({ text: "" })));
    await world.until(() => file.destroyed);
    await assert.rejects(collect(await discarded.promise), /was closed.*begin to read during the call/);
  });

  it("a stream that its handler returns after the call's end is closed", { needs }, async (world) => {
    const file = Readable.from(texts);
    const opened = deferred<Readable>();
    const timingOut: Interceptor = (request, next) => Promise.race([next(request), Promise.reject(quota())]);
    await world.run(collect((await connect(world, { items: () => opened.promise }, timingOut)).items({ text: "" })));
    opened.resolve(file);
    await world.until(() => file.destroyed);
  });

  it("a discarded web stream is cancelled with its next item, and not before", { needs }, async (world) => {
    const started = deferred<ReadableStreamDefaultController<Text>>();
    let isCancelled = false;
    const items = () => new ReadableStream<Text>({ start: started.resolve, cancel: () => void (isCancelled = true) });
    await world.run(collect((await connect(world, { items }, denying)).items({ text: "" })));
    (await started.promise).enqueue({ text: "late" });
    await world.until(() => isCancelled);
  });

  it("an interceptor that has begun to read a stream can read on after the call", { needs }, async (world) => {
    const source = channel<Text>();
    const cached = deferred<Awaited<ReturnType<typeof collect>>>();
    const refreshing = mapping((replies) => (void collect(replies).then(cached.resolve), copy([])));
    await world.run(collect((await connect(world, { items: () => source }, refreshing)).items({ text: "" })));
    for (const text of texts) void source.send(text);
    source.close();
    const { items, error } = await world.run(cached.promise);
    assert.deepEqual([items, error], [texts, undefined]);
  });
};
