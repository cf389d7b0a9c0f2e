// packages/http has the tests of the option `flushHeaders`, with real responses.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type Context, serverStream, service } from "@pipit/core";
import { virtualClock } from "@pipit/simulation";
import { ListeningTransport } from "../../../test/support/listening-transport.ts";
import { never, scriptedServer } from "../../../test/support/scripted-server.ts";
import { createServer } from "../../create-server.ts";

const Feed = service("server.Feed", { watch: serverStream<string, string>() });

for (const kind of ["a generator", "an async function that returns a generator"] as const) {
  test(`the headers of ${kind} are sent when it first waits, and its items follow`, async () => {
    const clock = virtualClock();
    async function* items(_request: string, { replyMetadata }: Context): AsyncGenerator<string> {
      replyMetadata.set("early", "1");
      await new Promise<void>((resolve) => clock.after(100, resolve));
      yield* ["first", "second"];
    }
    const watch: typeof items =
      kind === "a generator" ? items : ((async (...args: Parameters<typeof items>) => items(...args)) as never);
    const server = createServer({ clock }).handle(Feed, { watch });
    const transport = new ListeningTransport();
    await server.listen({ transport });
    let flushCount = 0;
    const flushing = { flushesHeaders: true, sendMetadata: (): void => void flushCount++ };
    const call = transport.call(Feed.methods.watch, "", flushing);
    await clock.advance(99);
    assert.deepEqual([flushCount, call.sent], [1, []]);
    await clock.advance(2);
    assert.deepEqual([flushCount, call.sent, call.ended], [1, ["first", "second"], "end"]);
    await clock.runUntil(server.close());
  });
}

test("headers are flushed while an async handler waits, but not if it fails at once or returns an array", async (t) => {
  const { clock, call } = await scriptedServer(t);
  const scripts = [never, async () => assert.fail("A bug"), () => []];
  const calls = scripts.map((script) => call("stream", script, { flushesHeaders: true }));
  await clock.advance(1);
  assert.deepEqual(
    calls.map(({ headers }) => headers.length),
    [1, 0, 0],
  );
});

test("headers that cannot be flushed fail the call, and close the handler's iterator", async (t) => {
  const { clock, call, reported } = await scriptedServer(t);
  const iterator = { next: never, return: t.mock.fn(async () => ({ done: true })) };
  const script = ({ replyMetadata }: Context) => (
    replyMetadata.set("a", "1"), { [Symbol.asyncIterator]: () => iterator }
  );
  const stream = call("stream", script, { flushesHeaders: true, maxMetadataBytes: 1 });
  await clock.advance(1);
  assert.deepEqual([stream.error?.code, reported.length, iterator.return.mock.callCount()], ["internal", 1, 1]);
});
