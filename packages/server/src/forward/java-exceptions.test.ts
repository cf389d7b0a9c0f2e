import assert from "node:assert/strict";
import { test } from "node:test";
import { string, struct } from "@pipit/codec";
import { type RpcError, service, unary } from "@pipit/core";
import { hasPrivateText } from "./java-exceptions.ts";

const errors = { failed: struct({}, { name: "java.lang.RuntimeException" }) };
const { run } = service("test.Java", { run: unary(string, string, { errors }) }).methods;
const isPrivate = (serverMessage: string): boolean =>
  hasPrivateText(run, { error: "failed", serverMessage } as RpcError);

test("a long word in an exception's text is not scanned again from each SQL in it", () => {
  const word = "SQL".repeat(1_000_000);
  assert.deepEqual([isPrivate(`${word}Error`), isPrivate(`${word}Exception`)], [false, true]);
});

test("a text is private only if it names an I/O class that is an exception or an error", () => {
  for (const [text, expected] of [
    ["java.io.IOError: /srv/key.pem", true],
    ["com.amazonaws.S3IOException: bucket", true],
    ["Upload a java.io.File", false],
    ["java.io.ErrorLog is full", false],
    ["shop.io.netty.SoldOutException", false],
    ["shop.IOExceptionError", false],
    ["myjava.io.SoldOutException", false],
    ["…", false],
  ] as const) {
    assert.equal(isPrivate(text), expected, text);
  }
});

test("only the text of Java's plain exceptions is searched", () => {
  const isSearched = (type: unknown): boolean =>
    hasPrivateText({ ...run, errors: { failed: type } }, {
      error: "failed",
      serverMessage: "java.io.IOException",
    } as RpcError);
  const named = ["java.lang.Throwable", "java.lang.ExceptionInInitializerError", "shop.java.lang.Exception"];
  const types = [...named.map((name) => struct({}, { name })), struct({}), string, undefined];
  assert.deepEqual(types.map(isSearched), [true, false, false, false, false, false]);
});

test("a cause makes a text private only if the text quotes all of it, or names a class that wraps it", () => {
  const root = new Error("java.sql.SQLException: Denied\nfor root");
  for (const [serverMessage, wrapper, expected] of [
    ["Failed: Denied\nfor root", "shop.StoreException", true],
    ["Denied", "shop.StoreException", false],
    ["shop.StoreException", "shop.StoreException", true],
    ["Not saved", "Not saved", false],
  ] as const) {
    const cause = new Error(wrapper, { cause: new Error("shop.PoolException", { cause: root }) });
    assert.equal(hasPrivateText(run, { error: "failed", serverMessage, cause } as RpcError), expected, serverMessage);
  }
});
