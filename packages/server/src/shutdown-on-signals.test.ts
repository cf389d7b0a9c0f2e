import assert from "node:assert/strict";
import { test } from "node:test";
import { virtualClock } from "@pipit/simulation";
import type { CloseOptions, Server } from "./create-server.ts";
import { shutdownOnSignals } from "./shutdown-on-signals.ts";

function fakeServer(closed: (CloseOptions | undefined)[], fails = false): Server {
  return {
    close(options?: CloseOptions) {
      closed.push(options);
      return fails ? Promise.reject(new Error("stuck")) : Promise.resolve();
    },
  } as Server;
}

test("the first signal closes the server, and removes the listeners", async () => {
  const closed: (CloseOptions | undefined)[] = [];
  const before = process.listenerCount("SIGTERM");
  await new Promise<void>((resolve) => {
    shutdownOnSignals(fakeServer(closed), { graceMs: 7, onClosed: resolve, clock: virtualClock() });
    assert.equal(process.listenerCount("SIGTERM"), before + 1);
    process.emit("SIGTERM");
  });
  assert.deepEqual(closed, [{ graceMs: 7 }]);
  assert.deepEqual([process.listenerCount("SIGTERM"), process.listenerCount("SIGINT") >= 0], [before, true]);
});

test("the function that shutdownOnSignals returns removes the listeners", () => {
  const before = process.listenerCount("SIGINT");
  const stop = shutdownOnSignals(fakeServer([]));
  assert.equal(process.listenerCount("SIGINT"), before + 1);
  stop();
  stop();
  assert.equal(process.listenerCount("SIGINT"), before);
});

test("a server that waits for running calls says so after two seconds", async (t) => {
  const clock = virtualClock();
  const write = t.mock.method(process.stderr, "write", () => true);
  const server = { close: () => new Promise<void>(() => undefined), stats: () => ({ inFlight: 3 }) } as Server;
  shutdownOnSignals(server, { clock, graceMs: 5000 });
  process.emit("SIGTERM");
  await clock.advance(1999);
  assert.equal(write.mock.callCount(), 0);
  await clock.advance(1);
  const written = write.mock.calls.map(({ arguments: [text] }) => String(text)).join("");
  write.mock.restore();
  assert.match(written, /Waiting up to 5000 ms for 3 running calls\. Another signal ends/);
});

test("if the process still runs two seconds after the server has closed, stderr says what keeps it alive, and what to do", async (t) => {
  const clock = virtualClock();
  const write = t.mock.method(process.stderr, "write", () => true);
  await new Promise<void>((resolve) => {
    shutdownOnSignals(fakeServer([]), { onClosed: resolve, clock });
    process.emit("SIGTERM");
  });
  await clock.advance(1999);
  assert.equal(write.mock.callCount(), 0);
  await clock.advance(1);
  const written = write.mock.calls.map(({ arguments: [text] }) => String(text)).join("");
  write.mock.restore();
  assert.match(written, /keep the process alive: \w+.*onClosed: \(\) => registry\.close\(\)/);
});

test("onClosed may return any value", () => {
  const server = fakeServer([]);
  shutdownOnSignals(server, { onClosed: () => Promise.all([server.close(), server.close()]) })();
  // @ts-expect-error: it gets no argument
  shutdownOnSignals(server, { onClosed: (reason: string) => reason })();
});

test("a server that cannot close sets the exit code, after the default grace period of 10 s", async (t) => {
  const clock = virtualClock();
  const write = t.mock.method(process.stderr, "write", () => true);
  const closed: (CloseOptions | undefined)[] = [];
  const { exitCode } = process;
  t.after(() => (process.exitCode = exitCode));
  shutdownOnSignals(fakeServer(closed, true), { clock, onClosed: () => assert.fail("Not closed") });
  process.emit("SIGTERM");
  await clock.advance(5000);
  const written = write.mock.calls.map(({ arguments: [text] }) => text);
  assert.deepEqual(
    [closed, process.exitCode, written],
    [[{ graceMs: 10_000 }], 1, ["The server could not close: Error: stuck\n"]],
  );
});

test("the timers of a shutdown do not keep the process alive, and a server without calls says nothing", async (t) => {
  const write = t.mock.method(process.stderr, "write", () => true);
  const idle = { close: () => new Promise<void>(() => undefined), stats: () => ({ inFlight: 0 }) } as Server;
  const [closedClock, idleClock] = [virtualClock(), virtualClock()];
  for (const [server, clock] of [
    [fakeServer([]), closedClock],
    [idle, idleClock],
  ] as const) {
    shutdownOnSignals(server, { clock });
    process.emit("SIGTERM");
    await clock.run();
    assert.equal(clock.now(), 0);
  }
  await idleClock.advance(5000);
  assert.equal(write.mock.callCount(), 0);
});

test("a second signal exits with the shell's code, if another listener has replaced the default", (t) => {
  const exit = t.mock.method(process, "exit", () => undefined as never);
  const other = (): void => undefined;
  for (const signal of ["SIGTERM", "SIGINT"] as const) {
    process.on(signal, other);
    shutdownOnSignals(fakeServer([]), { signals: [signal], clock: virtualClock() });
    process.emit(signal);
    process.emit(signal);
    process.off(signal, other);
  }
  assert.deepEqual(
    exit.mock.calls.map(({ arguments: [code] }) => code),
    [143, 130],
  );
});

test("the channel to a parent process no longer keeps a closed server's process alive", async (t) => {
  const unref = t.mock.fn();
  Object.assign(process, { channel: { unref } });
  t.after(() => Reflect.deleteProperty(process, "channel"));
  const clock = virtualClock();
  shutdownOnSignals(fakeServer([]), { clock });
  process.emit("SIGTERM");
  await clock.advance(0);
  assert.equal(unref.mock.callCount(), 1);
});

test("an unknown option is rejected", () => {
  assert.throws(() => shutdownOnSignals(fakeServer([]), { grace: 1 } as never), /no option "grace"/);
});
