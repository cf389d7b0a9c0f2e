import assert from "node:assert/strict";
import { test } from "node:test";
import { fakeClock } from "../../../registry/test/fake-clock.ts";
import { checkPem, checkSecret, credentialsOf, renewing } from "./secrets.ts";

test("a function is asked again after a second, and its last good value stays if it fails", async () => {
  const clock = fakeClock();
  const answers: (() => string)[] = [
    () => "one\n",
    () => "two\r\n",
    () => {
      throw new Error("the file is gone");
    },
    () => "three",
  ];
  const get = renewing(() => (answers.shift() as () => string)(), checkSecret("token"), clock);
  const seen: string[] = [];
  for (let count = 0; count < 8; count += 1) {
    seen.push(await get());
    await clock.advance(500);
  }
  assert.deepEqual(seen, ["one", "one", "two", "two", "two", "two", "three", "three"]);
});

test("a first value that cannot be had is an error, and asked for again", async () => {
  const clock = fakeClock();
  let isThere = false;
  const get = renewing(
    async () => {
      if (!isThere) throw new Error("not yet");
      return "x";
    },
    checkSecret("token"),
    clock,
  );
  await assert.rejects(get(), /not yet/);
  isThere = true;
  await clock.advance(1_000);
  assert.equal(await get(), "x");
});

test("until there is a value, the error is the latest one", async () => {
  const clock = fakeClock();
  let attempt = 0;
  const get = renewing(() => Promise.reject<string>(new Error(`attempt ${++attempt}`)), checkSecret("token"), clock);
  await assert.rejects(get(), /attempt 1/);
  await clock.advance(1_000);
  await assert.rejects(get(), /attempt 2/);
});

test("wrong values are refused without being shown", () => {
  const clock = fakeClock();
  assert.throws(() => renewing("server.pem", checkPem("tls.ca"), clock), {
    message: "Option tls.ca: expected PEM text (-----BEGIN …), not a file name",
  });
  assert.throws(() => renewing("", checkSecret("token"), clock), /Option token: expected a non-empty string/);
  assert.throws(() => credentialsOf({ user: "ada" }, clock), /must be set together/);
  assert.equal(credentialsOf({}, clock), undefined);
});
