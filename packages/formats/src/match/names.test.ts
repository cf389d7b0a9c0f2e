import assert from "node:assert/strict";
import { test } from "node:test";
import { choicesOf, findByName, findValues, inferredNames, readableChoices, readableNames } from "./names.ts";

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

test("readable names lowercase acronyms, and keep names that would collide", () => {
  const namesOf = (...names: string[]) => readableNames(names.map((name) => ({ name })));
  assert.deepEqual(namesOf("TTL", "ID", "IDs", "URLPath", "peerURLs"), ["ttl", "id", "ids", "urlPath", "peerURLs"]);
  assert.deepEqual(namesOf("MAX_SIZE", "range_end", "HashKV", "to_string"), [
    "maxSize",
    "rangeEnd",
    "hashKV",
    "toString_",
  ]);
  assert.deepEqual(namesOf("get_count", "getCount", "TTL", "ttl"), ["get_count", "getCount", "TTL", "ttl"]);
});

test("readable enum values separate words", () => {
  const values = ["PermissionDenied", "NOT_FOUND", "HTTPError"].map((name) => ({ name }));
  assert.deepEqual(readableChoices({ name: "Code", values }), ["permission_denied", "not_found", "http_error"]);
});

test("among enum values that differ only in case or underscores, an exact match wins", () => {
  for (const names of [
    ["CHECKBOX", "CHECK_BOX"],
    ["minimal", "MINIMAL"],
    ["KIND_A_B", "KIND_AB"],
  ]) {
    const type = { name: "Kind", values: names.map((name) => ({ name })) };
    for (const choices of [choicesOf(type), readableChoices(type)]) {
      assert.deepEqual(
        choices.flatMap((choice) => findValues(type, choice)),
        type.values,
      );
    }
  }
});
