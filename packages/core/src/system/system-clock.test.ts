import assert from "node:assert/strict";
import { AsyncLocalStorage } from "node:async_hooks";
import { test } from "node:test";
import { systemClock } from "./system-clock.ts";

test("a timer of more than 2^31 ms waits, although Node's own would fire at once", async () => {
  const warnings: unknown[] = [];
  const listen = (warning: unknown): void => void warnings.push(warning);
  process.on("warning", listen);
  let ran = false;
  const cancel = systemClock.after(40 * 24 * 3600 * 1000, () => (ran = true));
  await new Promise<void>((resolve) => systemClock.after(5, resolve));
  cancel();
  cancel();
  process.removeListener("warning", listen);
  assert.deepEqual([ran, warnings], [false, []]);
});

test("a timer in the background does not keep what an AsyncLocalStorage has for the call that set it", async () => {
  const user = new AsyncLocalStorage<string>();
  const seen: unknown[] = [];
  for (const delayMs of [0, 1]) {
    for (const background of [true, false]) {
      await new Promise<void>((resolve) => {
        // Keeps the process alive, which a timer in the background does not.
        const cancel = systemClock.after(60_000, resolve);
        const note = (): void => (seen.push(user.getStore()), cancel(), resolve());
        user.run("ann", () => systemClock.after(delayMs, note, { background }));
      });
    }
  }
  assert.deepEqual(seen, [undefined, "ann", undefined, "ann"]);
});

test("fake timers of a test tool, switched on at any time, do not stop the system's clock", async () => {
  const dropped: string[] = [];
  const names = ["setTimeout", "setImmediate", "clearTimeout", "clearImmediate"] as const;
  const real = { process, ...Object.fromEntries(names.map((name) => [name, globalThis[name]])) };
  const drop = (name: string) => () => void dropped.push(name);
  const ran: string[] = [];
  const beganMs = systemClock.now();
  // As Jest does it: on its own copy of `process`.
  const fake = Object.create(process, {
    nextTick: { value: drop("nextTick") },
    hrtime: { value: () => (dropped.push("hrtime"), [0, 0]) },
  }) as unknown;
  Object.assign(globalThis, { process: fake, ...Object.fromEntries(names.map((name) => [name, drop(name)])) });
  try {
    systemClock.soon(() => ran.push("soon"));
    await new Promise<void>((resolve) => {
      systemClock.after(0, () => {
        ran.push("immediate");
        systemClock.after(5, resolve);
      });
      systemClock.after(1, () => ran.push("cancelled"))();
    });
    assert.ok(systemClock.now() >= beganMs + 4);
  } finally {
    Object.assign(globalThis, real);
  }
  assert.deepEqual([ran, dropped], [["soon", "immediate"], []]);
});
