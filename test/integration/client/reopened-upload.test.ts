import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import {
  bidi,
  clientStream,
  createClient,
  createServer,
  type Interceptor,
  type InterceptorRequest,
  type Items,
  type RpcError,
  service,
  string,
} from "pipit";
import { memory } from "pipit/testing";

const Files = service("test.Files", { store: clientStream(string, string), echo: bidi(string, string) });
const used =
  "This stream of requests has been used. To repeat a call, give it a new stream. " +
  "If several calls read one queue in turn, pass { [Symbol.asyncIterator]: () => queue }";

async function collect<T>(items: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const item of items) all.push(item);
  return all;
}

async function* passOn<T>(items: Items<T>): AsyncGenerator<T> {
  for await (const item of items) yield item;
}

const messagesOf = (request: InterceptorRequest): AsyncIterable<unknown> =>
  request.streaming ? request.messages : assert.fail("No stream");
const replaced = (request: InterceptorRequest, items: Items<unknown>): InterceptorRequest => ({
  ...request,
  streaming: true,
  messages: passOn(items),
});
const takeOne = (items: AsyncIterable<unknown>): Promise<unknown> => items[Symbol.asyncIterator]().next();

const wrap: Interceptor = (request, next) => next(replaced(request, messagesOf(request)));
/** Passes a stream that looks repeatable, although its source may not be. */
const wrapAnew: Interceptor = (request, next) =>
  next({ ...request, streaming: true, messages: { [Symbol.asyncIterator]: () => passOn(messagesOf(request)) } });
const buffer: Interceptor = async (request, next) => next(replaced(request, await collect(messagesOf(request))));
const takeHeader: Interceptor = async (request, next) => {
  await takeOne(messagesOf(request));
  return next(request);
};
const repeat: Interceptor = async (request, next) => {
  const reply = await next(request);
  if (reply.streaming) await collect(reply.messages);
  return next(request);
};
const hedge: Interceptor = async (request, next) => (await Promise.all([next(request), next(request)]))[1];
/** Makes one interceptor of two, so that the inner one's work is done before each `next` of the same interceptor. */
const fused =
  (outer: Interceptor, inner: Interceptor): Interceptor =>
  (request, next) =>
    outer(request, async (passed) => inner(passed, next));

interface Setup {
  readonly client?: readonly Interceptor[];
  readonly server?: readonly Interceptor[];
  readonly source?: () => Items<string>;
  readonly read?: (items: AsyncIterable<string>) => Promise<string[]>;
}

/** Asserts what the handlers of a client stream and of a two-way stream read, or else the reason of the error. */
async function assertUploads(expected: string, setup: Setup): Promise<void> {
  const { source = () => passOn(["head", "a", "b"]), read = collect } = setup;
  const link = memory();
  await using server = createServer().handle(Files, {
    store: async (items) => (await read(items)).join(),
    async *echo(items) {
      yield (await read(items)).join();
    },
  });
  for (const interceptor of setup.server ?? []) server.use(interceptor);
  await server.listen({ transport: link });
  await using client = createClient({ target: link.address, transport: link });
  for (const interceptor of setup.client ?? []) client.use(interceptor);
  const { store, echo } = client.service(Files);
  const messageOf = (error: RpcError): string => (error.message.includes(used) ? used : error.message);
  assert.equal(await store(source()).catch(messageOf), expected);
  assert.equal(await collect(echo(source())).then(String, messageOf), expected);
}

test("a handler or a server interceptor may take a header from requests that an interceptor has wrapped", async () => {
  await assertUploads("a,b", { server: [wrap], read: (items) => takeOne(items).then(() => collect(items)) });
  await assertUploads("a,b", { server: [wrap, takeHeader] });
});

test("a client interceptor may take a header from a single-use stream, and pass the rest on", async () => {
  for (const client of [[takeHeader], [wrap, takeHeader], [takeHeader, wrap], [takeHeader, buffer]]) {
    await assertUploads("a,b", { client });
  }
  await assertUploads("a,b", { client: [takeHeader], source: () => Readable.from(["head", "a", "b"]) });
  await assertUploads("b", { client: [takeHeader, takeHeader] });
  await assertUploads("", { client: [takeHeader], source: () => passOn([]) });
});

test("a single-use stream is not repeated, wherever an interceptor wraps or buffers it", async () => {
  for (const client of [
    [repeat],
    [repeat, wrap],
    [repeat, buffer],
    [repeat, takeHeader],
    [takeHeader, repeat],
    [hedge, buffer],
    [wrapAnew, repeat],
    [wrapAnew, wrapAnew, repeat],
    [fused(repeat, wrap)],
    [fused(repeat, buffer)],
  ]) {
    await assertUploads(used, { client });
  }
  await assertUploads(used, { client: [wrap, repeat, wrap], source: () => ["a", "b"] });
  for (const client of [
    [repeat, wrap],
    [hedge, wrap],
    [wrapAnew, repeat],
  ])
    await assertUploads("a,b", { client, source: () => ["a", "b"] });
});

test("a half-read stream is not repeated behind a wrapper that looks repeatable", async () => {
  // Not a generator, which the first attempt would close.
  const rest = (items: AsyncIterable<unknown>): AsyncIterable<unknown> => ({
    [Symbol.asyncIterator]() {
      const iterator = items[Symbol.asyncIterator]();
      return { next: () => iterator.next() };
    },
  });
  const keepOpen: Interceptor = (request, next) =>
    next({ ...request, streaming: true, messages: rest(messagesOf(request)) });
  async function* slow(): AsyncGenerator<string> {
    for (let count = 0; count < 1000; count++) yield await setImmediate("a");
  }
  await assertUploads(used, {
    client: [keepOpen, repeat],
    source: slow,
    read: (items) => takeOne(items).then(() => []),
  });
});

test("a client interceptor may inspect the first items, also of a stream that ends before them", async () => {
  const inspect: Interceptor = async (request, next) => {
    const iterator = messagesOf(request)[Symbol.asyncIterator]();
    const steps = [await iterator.next(), await iterator.next()];
    async function* all(): AsyncGenerator {
      yield* steps.filter(({ done }) => done !== true).map(({ value }) => value as unknown);
      yield* { [Symbol.asyncIterator]: () => iterator };
    }
    return next(replaced(request, all()));
  };
  for (const items of [[], ["a"], ["a", "b"], ["a", "b", "c"]])
    await assertUploads(items.join(), { client: [inspect], source: () => passOn(items) });
});

test("an interceptor that passes its request on unchanged gives the next one the same object", async () => {
  const seen = new Set<InterceptorRequest>();
  const note: Interceptor = (request, next) => (seen.add(request), next(request));
  await assertUploads("head,a,b", { client: [note, note] });
  // One for each of the two calls.
  assert.equal(seen.size, 2);
});

test("a single-use stream is not sent after an interceptor has drained or closed it", async () => {
  const drain: Interceptor = async (request, next) => {
    await collect(messagesOf(request));
    return next(request);
  };
  const close: Interceptor = async (request, next) => {
    await messagesOf(request)[Symbol.asyncIterator]().return?.();
    return next(request);
  };
  for (const client of [[drain], [wrapAnew, drain], [fused(drain, wrap)], [wrapAnew, fused(repeat, buffer)]])
    await assertUploads(used, { client });
  await assertUploads(used, { client: [close] });
});

test("the lines of a readline interface are sent once", async () => {
  const source = (): Items<string> => {
    const lines = createInterface({ input: Readable.from(["a\nb\n"]) });
    // An interface drops the lines that arrive before it is first iterated.
    lines[Symbol.asyncIterator]();
    return lines;
  };
  await assertUploads("a,b", { client: [wrap], source });
  await assertUploads(used, { client: [repeat], source });
});

test("calls read one queue in turn, if it is passed as the error says", async () => {
  const link = memory();
  await using server = createServer().handle(Files, {
    store: async (items) => (await collect(items)).join(),
    echo: passOn,
  });
  await server.listen({ transport: link });
  await using client = createClient({ target: link.address, transport: link });
  const files = client.service(Files);
  const items = ["a", "b", undefined, "c"];
  const queue: AsyncIterableIterator<string> = {
    next: async () => {
      const value = items.shift();
      return value === undefined ? { done: true, value } : { done: false, value };
    },
    [Symbol.asyncIterator]: () => queue,
  };
  assert.equal(await files.store(queue), "a,b");
  await assert.rejects(files.store(queue), /pass \{ \[Symbol\.asyncIterator\]: \(\) => queue \}/);
  assert.equal(await files.store({ [Symbol.asyncIterator]: () => queue }), "c");
});
