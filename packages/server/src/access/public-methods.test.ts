import assert from "node:assert/strict";
import { test } from "node:test";
import { service, unary } from "@pipit/core";
import { createServer } from "../create-server.ts";
import { publicMethodTest } from "./public-methods.ts";

const methods = { read: unary(), write: unary() };
const [Blog, Wiki] = [service("Blog", methods), service("Wiki", methods)];

test("an entry makes only its own methods public, and none if its list of names is empty", () => {
  const all = [...Object.values(Blog.methods), ...Object.values(Wiki.methods)];
  assert.deepEqual(all.map(publicMethodTest([[Blog, "read"]])), [true, false, false, false]);
  assert.deepEqual(all.map(publicMethodTest([[Blog], Wiki])), [false, false, true, true]);
});

test("mistakes in publicMethods throw when the server is created", () => {
  const create = (publicMethods: unknown) => () => createServer({ identify: () => "ada", publicMethods } as never);
  assert.throws(create([[Blog, "reed"]]), /expected a method of Blog, got string "reed"/);
  assert.throws(create([Blog, "read"]), /expected what service/);
  assert.throws(create([Blog.methods.read]), /expected what service/);
  assert.throws(create(true), /expected an array/);
  assert.throws(() => createServer({ publicMethods: [Blog] }), /needs the option identify/);
});
