import assert from "node:assert/strict";
import { test } from "node:test";
import { descriptorOf } from "./descriptor.ts";
import { parseProto } from "./parse-proto.ts";

test("the option targets is a list, even of one value", () => {
  for (const targets of [["TARGET_TYPE_FIELD"], ["TARGET_TYPE_FIELD", "TARGET_TYPE_FILE", "TARGET_TYPE_ENUM"]]) {
    const options = targets.map((target) => `targets = ${target}`).join(", ");
    const { files } = parseProto(`syntax = "proto3"; message Rules { bool secret = 1 [${options}]; }`);
    const messages = descriptorOf(files[0] ?? assert.fail())["messageType"] as { field: { options: unknown }[] }[];
    assert.deepEqual(messages[0]?.field[0]?.options, { targets });
  }
});

test("a dotted option name does not reach a prototype", () => {
  descriptorOf(parseProto("option constructor.prototype.polluted = true;").files[0] ?? assert.fail());
  assert.equal("polluted" in {}, false);
});

test("an escaped surrogate pair is one character", () => {
  const { files } = parseProto(String.raw`option go_package = "\u00e9\ud83d\ude00\U0001F600\\u0041";`);
  assert.deepEqual(descriptorOf(files[0] ?? assert.fail())["options"], { goPackage: "é😀😀\\u0041" });
});

test("an escape sequence does not continue into the next string literal", () => {
  const { files } = parseProto(String.raw`option go_package = "\0" "1\xa" "b\xc3" "\xa9";`);
  assert.deepEqual(descriptorOf(files[0] ?? assert.fail())["options"], { goPackage: "\x001\nbé" });
});
