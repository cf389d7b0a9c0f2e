import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { scriptedDrivers } from "../../test/remote/scripted-drivers.ts";
import type { RegistryDriver } from "../remote/driver.ts";
import type { RemoteRegistryOptions } from "../remote/options.ts";
import { remoteRegistry } from "../remote/remote-registry.ts";

const kubernetes = scriptedDrivers["Kubernetes"] ?? assert.fail();
const blue = ["blue-1", "blue-2", "blue-3"];

test("pods that a Service no longer selects are dropped at once, unless emptyProtection is set", async () => {
  const script = { pods: [...blue, "green"], events: [{ pods: blue, state: "gone" }], ending: undefined } as const;
  assert.deepEqual(await podsAfterOneSecond(kubernetes(script)), ["green"]);
  for (const emptyProtection of [{ share: 0.5 }, { holdMs: 60_000 }]) {
    assert.deepEqual(await podsAfterOneSecond(kubernetes(script), { emptyProtection }), [...blue, "green"]);
  }
});

test("the first list after a broken watch is trusted, unless emptyProtection is on", async () => {
  for (const [emptyProtection, expected] of [
    [undefined, ["green"]],
    [{ share: 1 }, ["green"]],
    [{ share: 0.5 }, [...blue, "green"]],
  ] as const) {
    const after = kubernetes({ pods: ["green"], events: [], ending: undefined });
    assert.deepEqual(await podsAfterOneSecond(breakingOnce(after.watch), { emptyProtection }), expected);
  }
});

test("the last list stays in use while the API server is unreachable", async () => {
  assert.deepEqual(await podsAfterOneSecond(breakingOnce(() => Promise.reject(new Error("refused")))), blue);
});

/** A driver whose first watch lists the blue pods, and breaks. */
function breakingOnce(watchAgain: RegistryDriver["watch"]): RegistryDriver {
  const first = kubernetes({ pods: blue, events: [], ending: new Error("reset") });
  let watches = 0;
  return { ...first, watch: (...args) => (++watches === 1 ? first.watch(...args) : watchAgain(...args)) };
}

async function podsAfterOneSecond(driver: RegistryDriver, options: RemoteRegistryOptions = {}): Promise<string[]> {
  const clock = fakeClock();
  const registry = remoteRegistry(driver, { ...options, clock, onEvent() {} });
  await registry.watch("quotes")[Symbol.asyncIterator]().next();
  await clock.advance(1_000);
  const { instances } = await registry.list("quotes");
  await registry.close();
  return instances.map(({ id }) => id);
}
