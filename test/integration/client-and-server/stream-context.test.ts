import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import {
  type Context,
  currentContext,
  type Interceptor,
  Metadata,
  type Observer,
  serverStream,
  service,
  string,
  struct,
} from "pipit";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import type { World } from "../../../packages/conformance/test/support/world.ts";

const Text = struct({ text: string });
const Feed = service("test.Feed", { read: serverStream(Text, Text) });
const steps = [0, 1, 2];

type Step = (user: string, index: number, context: Context) => string;
type Options = { observer?: Observer; interceptor?: Interceptor };

const generators = {
  synchronous: (step: Step) =>
    function* ({ text }: { text: string }, context: Context) {
      for (const index of steps) yield { text: step(text, index, context) };
    },
  asynchronous: (step: Step) =>
    async function* ({ text }: { text: string }, context: Context) {
      for (const index of steps) yield { text: step(text, index, context) };
    },
};

holdsEverywhere((it) => {
  for (const [kind, generator] of Object.entries(generators)) {
    /** Returns what `step` gave Alice and Bob, who read at the same time over one connection. */
    async function readBoth(world: World, step: Step, { observer, interceptor }: Options = {}): Promise<string[]> {
      const server = world.server({ observer }).handle(Feed, { read: generator(step) });
      if (interceptor !== undefined) server.use(interceptor);
      const client = world.client(await world.listen(server));
      async function read(user: string): Promise<string> {
        const seen: string[] = [];
        for await (const { text } of client.service(Feed).read({ text: user })) seen.push(text);
        return seen.join(" ");
      }
      return world.run(Promise.all(["alice", "bob"].map(read)));
    }

    it(`${kind} generator: each step has the context of its own call`, async (world) => {
      const seen = await readBoth(world, (_user, _index, context) => String(Object.is(currentContext(), context)));
      assert.deepEqual(seen, ["true true true", "true true true"]);
    });

    it(`${kind} generator: an observer's run hook wraps each step anew`, async (world) => {
      const span = new AsyncLocalStorage<number>();
      let runs = 0;
      const observer: Observer = { serverCall: () => ({ run: (fn) => span.run(runs++, fn) }) };
      const seen = await readBoth(world, () => String(span.getStore()), { observer });
      assert.equal(new Set(seen.join(" ").match(/\d+/g)).size, 2 * steps.length);
    });

    it(`${kind} generator: enterWith lasts as in an AsyncResource, and reaches no other user`, async (world) => {
      const store = new AsyncLocalStorage<string>();
      const seen = await readBoth(world, (user, index) => {
        if (index === 1) store.enterWith(user);
        return store.getStore() ?? "-";
      });
      assert.deepEqual(seen, ["- alice -", "- bob -"]);
    });

    it(`${kind} generator: keeps the store of an interceptor that starts it during the stream`, async (world) => {
      const store = new AsyncLocalStorage<string>();
      const late: Interceptor = async (request, next) => {
        async function* messages(): AsyncIterable<unknown> {
          yield { text: "first" };
          const reply = await store.run("late", () => next(request));
          if (reply.streaming) yield* reply.messages;
        }
        return { streaming: true, messages: messages(), metadata: new Metadata(), trailers: new Metadata() };
      };
      const seen = await readBoth(world, () => store.getStore() ?? "-", { interceptor: late });
      for (const items of seen) assert.match(items, /^first \S+ late late$/);
    });
  }
});
