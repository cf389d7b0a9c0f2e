// Runs in its own process: it loads Pipit as if on Cloudflare Workers.
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";

const { v8 } = process.versions;
Object.defineProperty(globalThis, "navigator", { value: { userAgent: "Cloudflare-Workers" } });
Object.defineProperty(process.versions, "v8", { value: "" });
const { afterCall } = await import("../src/index.ts");
const { never, scriptedServer } = await import("./support/scripted-server.ts");
Object.defineProperty(process.versions, "v8", { value: v8 });

/** Starts a server. `extended` counts the requests that it has asked the runtime to keep running. */
async function worker(t: TestContext, options?: Parameters<typeof scriptedServer>[1]) {
  let extended = 0;
  const workers = { waitUntil: (done: Promise<void>) => (extended++, void done.then(() => extended--)) };
  const getBuiltin = process.getBuiltinModule.bind(process);
  t.mock.method(process, "getBuiltinModule", (id: string) => (id === "cloudflare:workers" ? workers : getBuiltin(id)));
  return { ...(await scriptedServer(t, options)), extended: () => extended };
}

test("on Cloudflare Workers, a call extends its request only until its handler has ended", async (t) => {
  // The call waits twice: for identify, and for its handler.
  const { clock, call, sleep, extended } = await worker(t, { identify: async () => "ada" });
  const incoming = call("unary", () => sleep(10).then(() => "done"), { deadlineMs: 1000 });
  assert.equal(extended(), 1);
  await clock.advance(20);
  assert.deepEqual([incoming.replied, extended(), clock.waitingCount], ["done", 0, 0]);
});

test("on Cloudflare Workers, a function given to afterCall extends the request until it ends", async (t) => {
  const { clock, call, sleep, extended } = await worker(t);
  call("unary", (context) => afterCall(context, () => sleep(10)));
  await clock.advance(9);
  const before = extended();
  await clock.advance(1);
  assert.deepEqual([before, extended()], [1, 0]);
});

test("on Cloudflare Workers, a handler that hangs keeps its slot for 25 s after its deadline", async (t) => {
  const { clock, call, extended } = await worker(t);
  await clock.advance(1000);
  const incoming = call("unary", never, { deadlineMs: 1100 });
  const states = [];
  for (const ms of [99, 1, 24_999, 1])
    states.push(await clock.advance(ms).then(() => [incoming.open, incoming.source.running, extended()]));
  assert.deepEqual(states, [
    [true, 1, 1],
    [false, 1, 1],
    [false, 1, 1],
    [false, 0, 0],
  ]);
});

test("on Cloudflare Workers, no call waits for another request to start it", async (t) => {
  const { server, call, block } = await worker(t, { maxConcurrentCalls: 1 });
  call("unary", () => block(30));
  const ends = [call("unary", () => ""), call("unary", never), call("unary", never)].map(({ ended }) => ended);
  assert.deepEqual([server.id, ends], ["worker", ["reply", undefined, "refuse"]]);
});
