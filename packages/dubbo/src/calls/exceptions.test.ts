import assert from "node:assert/strict";
import { test } from "node:test";
import { any, i32, optional, string, struct, Writer } from "@pipit/codec";
import { RpcError } from "@pipit/core";
import { hessian } from "../hessian/hessian.ts";
import { HessianReader } from "../hessian/hessian-reader.ts";
import { JavaClass, JavaList, JavaObject, WholeDouble } from "../hessian/java-values.ts";
import { readReplyAttachments } from "./attachments.ts";
import { toRpcError, writeException } from "./exceptions.ts";
import { MethodTypes } from "./method-types.ts";

const notFound = struct({ id: i32 }, { name: "org.acme.NotFoundException" });
const types = new MethodTypes({ request: undefined, response: undefined, errors: { notFound } });

for (const [name, error, fields] of [
  ["a declared error", new RpcError("not_found", "No user", { error: "notFound", data: { id: 7 } }), { id: 7 }],
  ["any other", new RpcError("deadline_exceeded", "No user"), { code: 2 }],
] as const) {
  test(`${name} has all that a new exception has in Java`, () => {
    const out = new Writer();
    writeException(out, types, error);
    const common = { suppressedExceptions: [], stackTrace: [], cause: null, detailMessage: "No user" };
    assert.deepEqual(hessian(any).decode(out.take()), { ...common, ...fields });
  });
}

test("an error has no stack trace of Java in its message", () => {
  const Exception = struct({ detailMessage: string, cause: optional(string) }, { name: "java.lang.RuntimeException" });
  const stack = "\n\tat org.lib.Store.read(Store.java:7)\n\tat org.acme.Main.main(Main.java:1)\n";
  for (const [sent, seen] of [
    [`org.lib.StoreException: Down\norg.lib.StoreException: Down${stack}`, "org.lib.StoreException: Down"],
    [`org.lib.E: Two\nlines\r\norg.lib.E: Two\nlines\r${stack}`, "org.lib.E: Two\nlines"],
    [`Other text${stack}`, "Other text"],
    ["One\nOne", "One\nOne"],
  ] as const) {
    const bytes = hessian(Exception).encode({ detailMessage: sent, cause: undefined });
    const thrown = new HessianReader(bytes, 0, bytes.length).read();
    const { message } = toRpcError(thrown, readReplyAttachments(new Map()), types, bytes.length);
    assert.equal(message, `java.lang.RuntimeException: ${seen}`);
  }
});

test("RpcException 4 means that there is no provider, in both directions", () => {
  const bytes = hessian(struct({ code: i32 }, { name: "org.apache.dubbo.rpc.RpcException" })).encode({ code: 4 });
  const thrown = new HessianReader(bytes, 0, bytes.length).read();
  assert.equal(toRpcError(thrown, readReplyAttachments(new Map()), types, bytes.length).code, "unavailable");
  const out = new Writer();
  writeException(out, types, new RpcError("permission_denied", "Not yours"));
  assert.deepEqual(hessian(struct({ code: i32 })).decode(out.take()), { code: 13 });
});

test("the fields of an undeclared exception are its error's data, except those that cannot be converted", () => {
  const dataOf = (fields: Record<string, unknown>): unknown => {
    const all = { detailMessage: "No credit", stackTrace: null, ...fields };
    const thrown = new JavaObject(new JavaClass("a.BizException", Object.keys(all)), Object.values(all));
    const error = toRpcError(thrown, readReplyAttachments(new Map()), types, 100);
    assert.deepEqual([error.code, error.error, error.message], ["unknown", undefined, "a.BizException: No credit"]);
    return error.data;
  };
  const list = new JavaList(undefined);
  assert.equal(dataOf({}), undefined);
  assert.deepEqual(dataOf({ code: 7, args: list }), { code: 7, args: [] });
  list.items.push(list);
  list.converted = new Map(); // as the reader marks a value with a back-reference
  assert.deepEqual(dataOf({ code: 7, args: list }), { code: 7 });
  const code = new JavaObject(new JavaClass("a.ErrorCode", ["name"]), ["NO_CREDIT"]);
  const data = dataOf({ code, owed: new WholeDouble(10), args: list });
  assert.deepEqual(data, { code: { name: "NO_CREDIT" }, owed: 10 });
});

test("an exception's own field `status` is not the error's code", () => {
  const thrown = new JavaObject(new JavaClass("org.acme.NotFoundException", ["id", "status"]), [7, "unavailable"]);
  const { code, error } = toRpcError(thrown, readReplyAttachments(new Map()), types, 100);
  assert.deepEqual([code, error], ["failed_precondition", "notFound"]);
});
