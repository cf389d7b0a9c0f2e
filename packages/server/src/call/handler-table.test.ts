import assert from "node:assert/strict";
import { test } from "node:test";
import { string } from "@pipit/codec";
import { oneway, service, unary } from "@pipit/core";
import { HandlerTable } from "./handler-table.ts";

const Echo = service("test.Echo", { say: unary<string, string>(), ask: unary<string, string>() });

test("handlers of a class instance have their own this, and the class may have other methods and fields", () => {
  class Echoing {
    readonly mark = "!";
    say(text: string): string {
      return this.decorate(text);
    }
    decorate(text: string): string {
      return text + this.mark;
    }
  }
  const table = new HandlerTable();
  table.add(Echo, new Echoing());
  assert.equal(table.entryOf(Echo.methods.say)?.handler("a", undefined as never), "a!");
  assert.equal(table.lookup("test.Echo", "ask"), undefined);
  assert.equal(table.lookup("test.Echo", "decorate"), undefined);
});

test("ignoreExtraFields is rejected for a reply without a codec, whose extra fields would be sent", () => {
  const options = { ignoreExtraFields: true };
  assert.throws(() => new HandlerTable().add(Echo, { say: () => "" }, options), /needs codecs.*test\.Echo.say/);
  new HandlerTable().add(service("test.Log", { add: oneway<string>() }), { add() {} }, options);
});

test("ignoreExtraFields is rejected for a declared error without a codec", () => {
  const schema = { "~standard": { version: 1, vendor: "test", validate: (value: unknown) => ({ value }) } } as const;
  const Names = service("test.Names", { take: unary(string, string, { errors: { gone: string, taken: schema } }) });
  const add = (): void => new HandlerTable().add(Names, { take: () => "" }, { ignoreExtraFields: true });
  assert.throws(add, /needs codecs for the reply and errors of test\.Names.take/);
});

test("a service that is handled twice, an unknown method, and a handler that is no function are refused by name", () => {
  const table = new HandlerTable();
  table.add(Echo, {});
  assert.throws(() => table.add(Echo, {}), /"test.Echo" twice/);
  assert.throws(
    () => new HandlerTable().add(Echo, { sya: () => "" }),
    /"sya" is not a method of service "test.Echo", which has say, ask/,
  );
  assert.throws(() => new HandlerTable().add(Echo, { say: 3 }), /expected a function, got number/);
});

test("names from Object.prototype do not count as methods", () => {
  const table = new HandlerTable();
  table.add(Echo, { say: () => "" });
  for (const name of ["toString", "constructor", "__proto__"]) assert.equal(table.lookup("test.Echo", name), undefined);
});

test("a method's compress overrides that of its service, and unknown options are rejected", () => {
  const table = new HandlerTable();
  table.add(
    Echo,
    { say: () => "", ask: () => "" },
    { compress: true, methods: { say: undefined, ask: { compress: false } } },
  );
  assert.deepEqual(
    ["say", "ask"].map((name) => table.lookup(Echo.name, name)?.compress),
    [true, false],
  );
  for (const [options, message] of [
    [{ compres: true }, /no option "compres"/],
    [{ methods: { sya: {} } }, /sya/],
    [{ methods: { say: { timeoutMs: 1 } } }, /no option "timeoutMs"/],
  ] as const) {
    assert.throws(() => new HandlerTable().add(Echo, {}, options as never), message);
  }
  assert.throws(() => new HandlerTable().add(Echo, null as never), /expected an object or a class instance, got null/);
});
