import assert from "node:assert/strict";
import { test } from "node:test";
import { choicesOf, findByName, inferredNames } from "./names.ts";

const named = (...names: string[]) => names.map((name, number) => ({ name, number }));

test("a name matches in any spelling, and an exact match wins", () => {
  const find = (names: string[], name: string, aliases?: string[]) =>
    findByName(named(...names), name, aliases).map((found) => found.name);
  assert.deepEqual(find(["id", "user_name"], "userName"), ["user_name"]);
  assert.deepEqual(find(["user_name", "userName"], "userName"), ["userName"]);
  assert.deepEqual(find(["USER_NAME", "username"], "userName"), ["USER_NAME", "username"]);
  assert.deepEqual(find(["login"], "userName", ["login"]), ["login"]);
  assert.deepEqual(find(["login"], "userName"), []);
});

test("inferred property names are camel case, unless two would collide", () => {
  assert.deepEqual(inferredNames(named("page_size", "get_count", "getCount")), ["pageSize", "get_count", "getCount"]);
});

test("enum values lose the enum's name as a prefix only if all of them have it", () => {
  const choices = (...names: string[]) => choicesOf({ name: "shop.OrderStatus", values: named(...names) });
  assert.deepEqual(choices("ORDER_STATUS_NEW", "ORDER_STATUS_PAID"), ["new", "paid"]);
  assert.deepEqual(choices("ORDER_STATUS_NEW", "PAID"), ["order_status_new", "paid"]);
});

test("finding each of many names reads each declaration only a few times", () => {
  let reads = 0;
  const names = Array.from({ length: 1000 }, (_, i) => `get_item_${i}`);
  const all = names.map((name) => ({
    get name() {
      reads++;
      return name;
    },
  }));
  for (const [i, declaration] of all.entries()) assert.equal(findByName(all, `getItem${i}`)[0], declaration);
  assert.ok(reads <= 5 * all.length, `${reads} reads`);
});
