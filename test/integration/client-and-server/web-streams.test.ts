// In WebKit, a ReadableStream is not async iterable.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { UnderlyingDefaultSource } from "node:stream/web";
import { clientStream, createClient, createServer, serverStream, service, string } from "pipit";
import { deferred } from "../../../packages/conformance/test/support/outcome.ts";

const Words = service("streams.Words", { join: clientStream(string, string) });

for (const isIntercepted of [false, true]) {
  test(`a web stream is read, fails its call, and is cancelled with it (intercepted: ${isIntercepted})`, async () => {
    await using server = createServer().handle(Words, {
      async join(words) {
        let text = "";
        for await (const word of words) if ((text += word).endsWith(".")) break;
        return text;
      },
    });
    await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
    if (isIntercepted) client.use((request, next) => next(request));
    const join = (source: UnderlyingDefaultSource<string>): Promise<string> =>
      client.service(Words).join(Object.defineProperty(new ReadableStream(source), Symbol.asyncIterator, {}));

    const words = ["a", "b", "c"];
    assert.equal(
      await join({ pull: (to) => (words.length > 0 ? to.enqueue(words.shift() as string) : to.close()) }),
      "abc",
    );
    await assert.rejects(join({ pull: (to) => to.error(new Error("unreadable")) }), /unreadable/);
    // The handler replies while a read is pending.
    await new Promise((cancel, reject) => void join({ start: (to) => to.enqueue("."), cancel }).catch(reject));
  });
}

test("a quiet web stream that a handler pipes with its signal is cancelled when the caller leaves", async () => {
  const News = service("streams.News", { watch: serverStream(string, string) });
  const cancelled = deferred<unknown>();
  const errors: unknown[] = [];
  await using server = createServer({ onError: (error) => void errors.push(error) }).handle(News, {
    watch(_, { signal }) {
      const stream = new ReadableStream<string>({ start: (to) => to.enqueue("hello"), cancel: cancelled.resolve });
      return stream.pipeThrough(new TransformStream(), { signal });
    },
  });
  await using client = createClient({ target: `127.0.0.1:${(await server.listen()).port}` });
  for await (const _ of client.service(News).watch("")) break;
  assert.match(String(await cancelled.promise), /cancel/i);
  assert.deepEqual(errors, []);
});
