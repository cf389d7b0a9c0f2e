import assert from "node:assert/strict";
import { test } from "node:test";
import { createInstance } from "@pipit/registry/internal";
import { decodeEntry, encodeEntry } from "../src/remote/entry-format.ts";

for (const protocols of [["pipit"], ["grpc"]]) {
  test(`a tagged ${protocols.join()} instance is stored with its weight, and read also as 1.10 stores it`, () => {
    const instance = createInstance({ id: "a", service: "s", host: "h", port: 1, weight: 3, tag: "t", protocols }, 1);
    const entry = encodeEntry({ instance, draining: false, owner: "" });
    assert.deepEqual(decodeEntry(entry, "s").instance, instance);
    assert.equal((JSON.parse(entry) as { weight: number }).weight, 3);
    const withZero = JSON.stringify({ ...JSON.parse(entry), weight: 0, taggedWeight: 3 });
    assert.deepEqual(decodeEntry(withZero, "s").instance, instance);
  });
}
