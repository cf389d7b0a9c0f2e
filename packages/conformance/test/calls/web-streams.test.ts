// In WebKit, a ReadableStream is not async iterable.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { UnderlyingSource } from "node:stream/web";
import { clientStream, createClient, createServer, service, string } from "pipit";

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
    const join = (source: UnderlyingSource<string>): Promise<string> =>
      client.service(Words).join(Object.defineProperty(new ReadableStream(source), Symbol.asyncIterator, {}));

    const words = ["a", "b", "c"];
    assert.equal(await join({ pull: (to) => (words.length > 0 ? to.enqueue(words.shift()) : to.close()) }), "abc");
    await assert.rejects(join({ pull: (to) => to.error(new Error("unreadable")) }), /unreadable/);
    // The handler replies while a read is pending.
    await new Promise((cancel, reject) => void join({ start: (to) => to.enqueue("."), cancel }).catch(reject));
  });
}
