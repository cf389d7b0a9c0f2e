import assert from "node:assert/strict";
import dns from "node:dns";
import { test } from "node:test";
import { lookUp } from "./look-up.ts";

test("a name has at most one running look-up, whoever asks, and the next question asks again", async (t) => {
  const answers: (() => void)[] = [];
  const lookup = t.mock.method(dns.promises, "lookup", (name: string) => {
    const address = name === "a" ? "10.0.0.1" : "10.0.0.2";
    return new Promise((resolve) => answers.push(() => resolve([{ address, family: 4 }])));
  });
  const asked = [...Array.from({ length: 100 }, () => lookUp("a")), lookUp("b")];
  assert.equal(lookup.mock.callCount(), 2);
  for (const answer of answers.splice(0)) answer();
  const found = await Promise.all(asked);
  assert.deepEqual([found[0], found[99], found[100]], [["10.0.0.1"], ["10.0.0.1"], ["10.0.0.2"]]);
  const later = lookUp("a");
  assert.equal(lookup.mock.callCount(), 3);
  for (const answer of answers) answer();
  await later;
});

test("a failed look-up fails for all who wait, and is not remembered", async (t) => {
  let count = 0;
  t.mock.method(dns.promises, "lookup", async () => {
    count += 1;
    if (count === 1) throw new Error("no answer");
    return [{ address: "10.0.0.1", family: 4 }];
  });
  const results = await Promise.allSettled([lookUp("a"), lookUp("a")]);
  assert.deepEqual(
    results.map(({ status }) => status),
    ["rejected", "rejected"],
  );
  assert.deepEqual(await lookUp("a"), ["10.0.0.1"]);
});
