import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProto } from "@pipit/protobuf";
import { optionReader } from "./option-table.ts";

function optionsOf(values: string) {
  const proto = parseProto(`syntax = "proto2"; package google.protobuf;
    message FileOptions { extensions 1000 to max; }
    enum Level { LOW = 0; BELOW = -1; }
    extend FileOptions {
      optional int32 small = 1000; optional sint64 large = 1001; optional double real = 1002;
      optional Level level = 1003; optional bool flag = 1004;
    }
    ${values}`);
  const { entries, unreadable } = optionReader(proto)([...proto.files.values()][0]!, "options.proto");
  return { values: Object.values(entries[0]?.[1] ?? {}), unreadable: unreadable.flatMap(([, names]) => names) };
}

test("a negative option keeps its sign", () => {
  const { values } = optionsOf("option (small) = -3; option (large) = -4; option (real) = -1.5; option (level) = -1;");
  assert.deepEqual(values, [-3, "-4", -1.5, "BELOW"]);
});

test("an option whose value does not match its type is unreadable, and the others are read", () => {
  const read = optionsOf("option (small) = many; option (real) = 2; option (level) = HIGH; option (flag) = maybe;");
  assert.deepEqual(read, { values: [2], unreadable: ["(small)", "(level)", "(flag)"] });
});
