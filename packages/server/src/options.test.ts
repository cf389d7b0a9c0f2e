import assert from "node:assert/strict";
import { test } from "node:test";
import { checkListenOptions, portNumber, resolveServerOptions } from "./options.ts";

const limitNames = [
  "maxConnections",
  "maxConcurrentCalls",
  "maxSubscriptions",
  "maxQueuedCalls",
  "maxQueueWaitMs",
] as const;

test("the limits have their documented defaults", () => {
  const resolved = resolveServerOptions({});
  assert.deepEqual(
    limitNames.map((name) => resolved[name]),
    [10_000, 8192, 8192, 1024, 500],
  );
  assert.equal(resolved.overloadProtection, true);
  const subscriptions = [1, 20_000].map(
    (maxConcurrentCalls) => resolveServerOptions({ maxConcurrentCalls }).maxSubscriptions,
  );
  assert.deepEqual(subscriptions, [8192, 20_000]);
});

test("each limit is at least 1, but the queue may be turned off", () => {
  for (const name of limitNames) {
    const least = name === "maxQueuedCalls" ? 0 : 1;
    assert.equal(resolveServerOptions({ [name]: least })[name], least);
    assert.throws(() => resolveServerOptions({ [name]: least - 1 }), new RegExp(`^RangeError: Option ${name}`));
  }
});

test("a wrong option is named, and a misplaced one says where it belongs", () => {
  for (const [options, message] of [
    [{ identify: null }, /Option identify: expected a function/],
    [{ overloadProtection: "false" }, /Option overloadProtection: expected true or false/],
    [{ registry: {} }, /Option registry: expected a registry/],
    [{ tag: "two words" }, /Option tag/],
    [{ host: "::" }, /write server\.listen\(\{ host/],
    [{ port: 1 }, /write server\.listen\(\{ port/],
    [{ transport: {} }, /write server\.listen\(\{ transport/],
    [{ tls: true }, /write .*tcp\(\{ tls/],
  ] as const) {
    assert.throws(() => resolveServerOptions(options as never), message);
  }
  assert.throws(() => checkListenOptions({ tls: true }), /write transport: tcp\(\{ tls/);
});

test("a port may be a decimal string of up to 65535", () => {
  assert.deepEqual(
    [undefined, 80, " 80\n", "65535"].map((port) => portNumber("port", port)),
    [undefined, 80, 80, 65_535],
  );
  for (const port of ["", "65536", "0x50", "80a"]) assert.throws(() => portNumber("port", port), RangeError);
});

test("the deleted option authorize names its replacement, also if it is inherited", () => {
  const own = { authorize: () => false };
  for (const options of [own, Object.create(own), { authorize: null }]) {
    assert.throws(
      () => resolveServerOptions(options as never),
      /^TypeError: .*"authorize"; move its check into identify/,
    );
  }
  assert.doesNotThrow(() => resolveServerOptions({ authorize: undefined } as never));
});
