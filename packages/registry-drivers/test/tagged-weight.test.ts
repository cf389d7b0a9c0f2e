import assert from "node:assert/strict";
import { test } from "node:test";
import { createInstance, decodeInstance, encodeInstance } from "@pipit/registry/internal";
import { decodeEntry, encodeEntry } from "../src/remote/entry-format.ts";

for (const protocols of [["pipit"], ["grpc"]]) {
  test(`a tagged ${protocols.join()} instance is stored with its weight, and read also as 1.10 stores it`, () => {
    const instance = createInstance({ id: "a", service: "s", host: "h", port: 1, weight: 3, tag: "t", protocols }, 1);
    const record = encodeInstance({ instance, draining: false });
    const entry = encodeEntry({ instance, draining: false, owner: "" });
    assert.deepEqual(decodeInstance("s/a", record, 1).instance, instance);
    assert.deepEqual(decodeEntry(entry, "s").instance, instance);
    const text = new TextDecoder().decode(record);
    for (const each of [text, entry]) assert.equal((JSON.parse(each) as { weight: number }).weight, 3);
    const withZero = (json: string): string => JSON.stringify({ ...JSON.parse(json), weight: 0, taggedWeight: 3 });
    assert.deepEqual(decodeInstance("s/a", new TextEncoder().encode(withZero(text)), 1).instance, instance);
    assert.deepEqual(decodeEntry(withZero(entry), "s").instance, instance);
  });
}
