// Runs in its own process: it collects garbage, which is slow with the heap of other tests.
import assert from "node:assert/strict";
import { setImmediate } from "node:timers/promises";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { type CallOptions, type Context, drainSignal } from "pipit";
import { Probe } from "../../../packages/conformance/test/support/contracts.ts";
import { failure } from "../../../packages/conformance/test/support/outcome.ts";
import { holdsEverywhere } from "../../../packages/conformance/test/support/suite.ts";
import { type MakeWorld, type World, worlds } from "../../../packages/conformance/test/support/world.ts";

/* Long-lived objects, such as a client, a server, a shared signal or a parent call, keep no call that has ended. */

setFlagsFromString("--expose-gc");
const collectGarbage = runInNewContext("gc") as () => void;

const callCount = 20;
const request = { text: "" };
const echo = { plain: () => request, items: () => [request, request] };

/** Holds one object of each call weakly. */
class Tracker {
  readonly #references: WeakRef<object>[] = [];

  add<T extends object>(value: T): T {
    this.#references.push(new WeakRef(value));
    return value;
  }

  /** Starts calls at once, each with its own tracked copy of `options`, and waits for them. */
  async calls(options: CallOptions, call: (options: CallOptions) => Promise<unknown>): Promise<void> {
    await Promise.all(Array.from({ length: callCount }, () => call(this.add({ ...options }))));
  }

  async assertCollected(): Promise<void> {
    assert.equal(this.#references.length, callCount);
    // A WeakRef keeps its target until the end of the current job.
    await setImmediate();
    collectGarbage();
    const kept = this.#references.filter((reference) => reference.deref() !== undefined).length;
    // The engine, or a cache of the latest call, may keep a few. A leak keeps nearly all.
    assert.ok(kept <= 3, `${kept} of ${callCount} calls are still in memory`);
  }
}

function serve(world: World, handlers: object): Promise<string> {
  return world.listen(world.server().handle(Probe, handlers as never));
}

const { signal } = new AbortController();
const sharedOptions: Readonly<Record<string, CallOptions>> = {
  "with a shared signal": { signal },
  "with a shared user-made context": {
    context: { signal, deadlineMs: Infinity, traceparent: undefined, criticality: 1, retries: { left: 0 } },
  },
  "without a deadline": { timeoutMs: Infinity },
};

holdsEverywhere(
  (it) => {
    for (const [name, shared] of Object.entries(sharedOptions)) {
      it(`calls ${name} are released`, async (world) => {
        const tracker = new Tracker();
        const probe = world.client(await serve(world, echo)).service(Probe);
        await world.run(tracker.calls(shared, (options) => probe.plain(request, options)));
        await tracker.assertCollected();
      });
    }

    it("calls that waited for a concurrency slot are released", async (world) => {
      const tracker = new Tracker();
      const probe = world
        .client(await serve(world, echo), { concurrency: { max: 1, maxQueued: callCount } })
        .service(Probe);
      await world.run(tracker.calls({}, (options) => probe.plain(request, options)));
      // The virtual clock keeps cancelled timers until their time.
      await world.pass(2000);
      await tracker.assertCollected();
    });

    it("calls that their credentials function cancels are released", async (world) => {
      const tracker = new Tracker();
      let caller = new AbortController();
      const credentials = { metadata: () => (caller.abort(), {}), allowPlaintext: true };
      const probe = world.client(await serve(world, echo), { credentials }).service(Probe);
      for (let i = 0; i < callCount; i++) {
        caller = new AbortController();
        await world.run(failure(probe.plain(request, tracker.add({ signal: caller.signal }))));
      }
      await tracker.assertCollected();
    });

    it("streams with a shared signal are released once their buffered replies are read", async (world) => {
      const tracker = new Tracker();
      const probe = world.client(await serve(world, echo)).service(Probe);
      const readSlowly = async (options: CallOptions): Promise<void> => {
        for await (const _ of probe.items(request, options))
          await new Promise<void>((resolve) => world.clock.after(10, resolve));
      };
      await world.run(tracker.calls({ signal }, readSlowly));
      await tracker.assertCollected();
    });

    it("nested calls are released while their handler still runs", async (world) => {
      const tracker = new Tracker();
      const leaf = world.client(await serve(world, echo)).service(Probe);
      async function* items(): AsyncGenerator<typeof request> {
        await tracker.calls({}, (options) => leaf.plain(request, options));
        yield request;
        await new Promise<void>((resolve) => world.clock.after(1000, resolve));
      }
      const replies = world
        .client(await serve(world, { items }))
        .service(Probe)
        .items(request);
      await world.run(replies[Symbol.asyncIterator]().next());
      await tracker.assertCollected();
    });

    it("a server releases calls before their deadline, also those with a drain signal", async (world) => {
      const tracker = new Tracker();
      const plain = async (_: unknown, context: Context) => ({
        text: String(drainSignal(tracker.add(context)).aborted),
      });
      const probe = world.client(await serve(world, { plain })).service(Probe);
      for (let i = 0; i < callCount; i++) await world.run(probe.plain(request));
      await tracker.assertCollected();
    });

    it("a server releases once calls that outlived their connection", async (world) => {
      const tracker = new Tracker();
      const once = async (_: unknown, context: Context) => {
        tracker.add(context);
        await new Promise<void>((resolve) => world.clock.after(100, resolve));
        return request;
      };
      const probe = world.client(await serve(world, { once }), { retries: false }).service(Probe);
      const calls = Promise.all(Array.from({ length: callCount }, () => failure(probe.once(request))));
      await world.pass(50);
      world.faults.reset();
      await world.run(calls);
      await world.pass(200);
      await tracker.assertCollected();
    });
  },
  { memory: worlds["memory"] as MakeWorld },
);
