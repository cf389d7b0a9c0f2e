import assert from "node:assert/strict";
import { test } from "node:test";
import { customOptions } from "./custom-options.ts";

const text = `syntax = "proto3";
message M {}
service S {
  rpc DeletePDF (.M) returns (.M) {}
  rpc LogIn (.M) returns (.M) {}
  rpc Login (.M) returns (.M) {}
}`;
const options = { "S/deletePDF": { role: "admin" }, "S/logIn": { public: true } };
const idl = { format: "protobuf", files: { "s.proto": text }, options };
const optionsOf = (name: string): unknown => customOptions({ service: "S", name, idl } as never);

test("a method has the options of its rpc, in each spelling that matches the rpc", () => {
  for (const name of ["deletePDF", "deletePdf", "DeletePDF", "delete_pdf"]) {
    assert.deepEqual(optionsOf(name), { role: "admin" });
  }
});

test("a method does not get the options of another rpc with a similar name", () => {
  assert.deepEqual(optionsOf("LogIn"), { public: true });
  for (const name of ["login", "Login", "LOGIN", "other"]) assert.deepEqual(optionsOf(name), {});
});
