import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock, settled } from "../../test/fake-clock.ts";
import { JoinWait } from "./join-wait.ts";

/** Scripts: a number is a time in ms; "joined", "end" and "stop" are calls. Then what must have happened, in order. */
const table: [law: string, script: (string | number)[], told: string][] = [
  ["nothing happens before the timeout", [2_999], ""],
  ["without an answer the wait ends at the timeout, which is reported", [3_000], "answered timeout ready"],
  ["and only once", [10_000, "end", "joined", 1_000], "answered timeout ready"],
  ["after an answer, registrations continue at once", ["joined"], "answered"],
  ["and snapshots are published a little later", ["joined", 100], "answered ready"],
  ["but not while instances are on their way", ["loading", "joined", 2_000], "answered"],
  ["until they have arrived", ["loading", "joined", 2_000, "loaded", 200], "answered ready"],
  ["or the time is over", [50, "loading", "joined", 2_950], "answered ready"],
  ["an answer in time prevents the timeout", [2_999, "joined", 10_000], "answered ready"],
  ["an answer after the timeout changes nothing", [3_000, "joined", 10_000], "answered timeout ready"],
  ["there may be nothing to wait for", ["end", 10_000], "answered ready"],
  ["after stop registrations continue, and nothing is published", ["stop", 10_000, "end"], "answered"],
  ["also after an answer", ["joined", "stop", 10_000], "answered"],
  ["also if an answer comes later", ["stop", "joined"], "answered"],
];

test("the wait for the cluster ends with the first answer, or with the timeout", async () => {
  for (const [law, script, wanted] of table) {
    const clock = fakeClock();
    const told: string[] = [];
    let isLoading = false;
    const wait = new JoinWait({
      clock,
      isLoading: () => isLoading,
      onReady: () => told.push("ready"),
      onTimeout: () => told.push("timeout"),
    });
    void wait.answered.then(() => told.unshift("answered"));
    wait.start(3_000);
    for (const step of script) {
      if (typeof step === "number") await clock.advance(step);
      else if (step.startsWith("load")) isLoading = step === "loading";
      else wait[step as "joined" | "end" | "stop"]();
      await settled();
    }
    assert.equal(told.join(" "), wanted, law);
    if (script.includes("stop")) assert.deepEqual(clock.due(), [], law);
  }
});

test("instances that outlast the timeout count as loading until they arrive, and later transfers do not", async () => {
  const clock = fakeClock();
  let isLoading = true;
  const wait = new JoinWait({ clock, isLoading: () => isLoading, onReady() {}, onTimeout() {} });
  wait.start(3_000);
  wait.joined();
  await clock.advance(4_000);
  assert.deepEqual([wait.isReady, wait.isLoading], [true, true]);
  for (isLoading of [false, true]) assert.equal(wait.isLoading, false);
});
