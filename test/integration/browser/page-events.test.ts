// Runs in its own process: it turns the global object into a window.
import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test, type TestContext } from "node:test";
import { channel, type ResumeOptions, resumeStream, RpcError } from "pipit";
import { fakeClock } from "pipit/testing";

type Watch = (after: number, options?: { signal?: AbortSignal | undefined }) => AsyncIterable<number>;

function setGlobals(t: TestContext, globals: object): void {
  Object.assign(globalThis, globals);
  t.after(() => Object.keys(globals).forEach((name) => Reflect.deleteProperty(globalThis, name)));
}

/** Makes the global object a window until the test ends, and subscribes in it. The test ends the stream. */
function subscribe(t: TestContext, watch: Watch, options: ResumeOptions = {}) {
  const window = new EventTarget();
  const prototype = Object.getPrototypeOf(globalThis) as object;
  Object.setPrototypeOf(globalThis, EventTarget.prototype);
  t.after(() => Object.setPrototypeOf(globalThis, prototype));
  setGlobals(t, {
    onpagehide: null,
    addEventListener: window.addEventListener.bind(window),
    removeEventListener: window.removeEventListener.bind(window),
  });
  const clock = fakeClock();
  const calls: { atMs: number; after: number; signal: AbortSignal | undefined }[] = [];
  const restarts: string[] = [];
  const recorded: Watch = (after, options) => {
    calls.push({ atMs: clock.now(), after, signal: options?.signal });
    return watch(after, options);
  };
  const items = resumeStream(recorded, (last) => last ?? 0, {
    clock,
    backoff: { jitter: 0 },
    onRestart: ({ code }, delayMs) => restarts.push(`${code} ${delayMs}`),
    ...options,
  });
  return {
    clock,
    calls,
    restarts,
    items,
    callsAtMs: () => calls.map(({ atMs }) => atMs),
    emitAfter: (ms: number, type: string) => clock.after(ms, () => window.dispatchEvent(new Event(type))),
    listeners: () => ["pagehide", "pageshow", "online"].flatMap((type) => getEventListeners(window, type)).length,
  };
}

/** A method that sends the next number, and then waits. When its signal aborts, it fails with `error`, or else ends. */
function oneItem(error: Error | undefined): Watch {
  return (after, { signal } = {}) => {
    const items = channel<number>();
    const end = (): void => (error === undefined ? items.close() : items.fail(error));
    if (signal?.aborted) end();
    else void items.send(after + 1);
    signal?.addEventListener("abort", end);
    return items;
  };
}

const cancelled = new RpcError("cancelled", "Cancelled");

function failing(retryAfterMs?: number): Watch {
  return () => {
    throw new RpcError("unavailable", "No network", { retryAfterMs });
  };
}

for (const [name, error] of Object.entries({
  "a client's method": cancelled,
  "a wrapper that throws an AbortError": new DOMException("Aborted", "AbortError"),
  "a wrapper that ends without an error": undefined,
})) {
  test(`a left page ends its call, and resumes after onRestart each time it returns: ${name}`, async (t) => {
    const page = subscribe(t, oneItem(error), { shouldRestart: () => false });
    await page.items.next();
    for (const visit of [1, 2]) {
      const next = page.items.next();
      page.emitAfter(1, "pagehide");
      await page.clock.advance(60_000);
      assert.equal(page.calls.at(-1)?.signal?.aborted, true);
      assert.deepEqual([page.calls.length, page.restarts.length], [visit, visit - 1]);
      page.emitAfter(0, "pageshow");
      await page.clock.advance(0);
      assert.equal((await next).value, visit + 1);
    }
    assert.deepEqual(page.callsAtMs(), [0, 60_000, 120_000]);
    assert.deepEqual(page.restarts, ["unavailable 0", "unavailable 0"]);
    await page.items.return?.();
    assert.equal(page.listeners(), 0);
  });
}

test("a page that is left while its loop is busy ends its call too", async (t) => {
  const page = subscribe(t, oneItem(cancelled));
  await page.items.next();
  page.emitAfter(1, "pagehide");
  page.emitAfter(2, "pageshow");
  await page.clock.advance(3);
  assert.equal(page.calls[0]?.signal?.aborted, true);
  assert.equal((await page.items.next()).value, 2);
  assert.deepEqual(page.restarts, ["unavailable 0"]);
  await page.items.return?.();
});

test("the pageshow of a page's first load restarts nothing", async (t) => {
  const page = subscribe(t, oneItem(cancelled));
  await page.items.next();
  void page.items.next();
  page.emitAfter(1, "pageshow");
  page.emitAfter(2, "online");
  await page.clock.advance(60_000);
  assert.deepEqual([page.calls.length, page.calls[0]?.signal?.aborted, page.restarts], [1, false, []]);
  await page.items.return?.();
});

for (const [name, retryAfterMs, expected] of [
  ["at once", undefined, [0, 5000, 6000]],
  ["after the delay that the server asked for", 5500, [0, 6500]],
] as const) {
  test(`a page that is left during a delay makes no call until it returns, and then calls ${name}`, async (t) => {
    const page = subscribe(t, failing(retryAfterMs));
    void page.items.next();
    page.emitAfter(500, "pagehide");
    page.emitAfter(2000, "online");
    page.emitAfter(5000, "pageshow");
    await page.clock.advance(7000);
    assert.deepEqual(page.callsAtMs(), expected);
    await page.items.return?.();
  });
}

test("a stream that is cancelled while its page is left throws cancelled, without onRestart", async (t) => {
  const controller = new AbortController();
  const page = subscribe(t, oneItem(cancelled), { signal: controller.signal });
  await page.items.next();
  const rejected = assert.rejects(page.items.next(), { code: "cancelled" });
  page.emitAfter(1, "pagehide");
  await page.clock.advance(2);
  controller.abort();
  await rejected;
  assert.deepEqual([page.restarts, page.listeners()], [[], 0]);
});

test("a loop that ends while its page is left makes no further call", async (t) => {
  const page = subscribe(t, oneItem(cancelled));
  await page.items.next();
  const next = page.items.next();
  page.emitAfter(1, "pagehide");
  await page.clock.advance(2);
  await page.items.return?.();
  assert.deepEqual([(await next).done, page.calls.length, page.restarts, page.listeners()], [true, 1, [], 0]);
});

for (const [name, retryAfterMs, expected] of [
  ["ends the current delay", undefined, [0, 1000, 2600, 3000, 4000, 5600]],
  ["keeps a delay that the server asked for", 1000, [0, 2000, 4600, 6600]],
] as const) {
  test(`going online starts the delays over, and ${name}`, async (t) => {
    const page = subscribe(t, failing(retryAfterMs));
    void page.items.next();
    page.emitAfter(3000, "online");
    await page.clock.advance(7000);
    await page.items.return?.();
    assert.deepEqual(page.callsAtMs(), expected);
    assert.equal(page.listeners(), 0);
  });
}

test("streams work in a simulated browser whose global object is no event target", async (t) => {
  setGlobals(t, { onpagehide: null });
  const items = resumeStream(oneItem(cancelled), () => 0);
  assert.equal((await items.next()).value, 1);
  await items.return?.();
});

test("streams work without a global EventTarget, as in React Native", async (t) => {
  const { EventTarget } = globalThis;
  Reflect.deleteProperty(globalThis, "EventTarget");
  t.after(() => Object.assign(globalThis, { EventTarget }));
  const items = resumeStream(oneItem(cancelled), () => 0);
  assert.equal((await items.next()).value, 1);
  await items.return?.();
});
