import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { createInstance } from "../instances/instance.ts";
import { decodeInstance, encodeInstance, InstanceRecordError, instanceKey } from "./instance-record.ts";

/** Short enough that two of them fit into a key. */
const text = fc
  .string({ unit: "grapheme", minLength: 1, maxLength: 8 })
  .filter((value) => encodeURIComponent(value).length <= 127);
const registrations = fc.record(
  {
    id: text,
    service: text,
    host: text,
    port: fc.integer({ min: 0, max: 65_535 }),
    generation: fc.nat(),
    weight: fc.double({ min: 0, max: 100, noNaN: true }).map((weight) => weight + 0),
    zone: fc.string(),
    version: fc.string(),
    metadata: fc.dictionary(text, fc.string()),
    protocols: fc.subarray(["pipit", "grpc", "thrift"]),
  },
  { requiredKeys: ["id", "service", "host", "port"] },
);

test("key and value of a record give back the registered instance, which speaks Pipit if it does not say what", async () => {
  await fc.assert(
    fc.property(registrations, fc.boolean(), fc.nat(), (registration, draining, ownerGeneration) => {
      const instance = createInstance(registration, ownerGeneration);
      const key = instanceKey(instance.service, instance.id);
      assert.match(key, /^[\x21-\x7e]+$/);
      const read = decodeInstance(key, encodeInstance({ instance, draining }), ownerGeneration);
      const expected = { instance: { protocols: ["pipit"], ...instance }, draining };
      assert.deepEqual(JSON.parse(JSON.stringify(read)), JSON.parse(JSON.stringify(expected)));
    }),
    { seed: 1 },
  );
});

test("a plain record is short, since defaults are left out", () => {
  const instance = createInstance({ id: "a", service: "greeter", host: "127.0.0.1", port: 50_051 }, 5);
  const value = new TextDecoder().decode(encodeInstance({ instance, draining: false }));
  assert.equal(value, '{"host":"127.0.0.1","port":50051,"generation":5}');
  assert.equal(instanceKey("helloworld.Greeter", "node 1/a"), "helloworld.Greeter/node%201%2Fa");
});

test("a record lists its protocols unless they are only the native one, and has its real weight", () => {
  const base = { id: "a", service: "greeter", host: "h", port: 1, generation: 5, weight: 3 };
  const record = (protocols: string[]): unknown =>
    JSON.parse(
      new TextDecoder().decode(
        encodeInstance({ instance: createInstance({ ...base, protocols }, 1), draining: false }),
      ),
    );
  const common = { host: "h", port: 1, generation: 5 };
  assert.deepEqual(record(["pipit"]), { ...common, weight: 3 });
  assert.deepEqual(record(["pipit", "grpc"]), { ...common, weight: 3, protocols: ["pipit", "grpc"] });
  assert.deepEqual(record(["grpc"]), { ...common, weight: 3, protocols: ["grpc"] });
});

test("the record of a tagged instance has its tag and its real weight", () => {
  const instance = createInstance({ id: "a", service: "s", host: "h", port: 1, weight: 3, tag: "t" }, 1);
  const value = encodeInstance({ instance, draining: false });
  assert.equal(new TextDecoder().decode(value), '{"host":"h","port":1,"generation":1,"weight":3,"tag":"t"}');
  assert.deepEqual(decodeInstance("s/a", value, 1).instance, { ...instance, protocols: ["pipit"] });
});

test("a record without a generation gets that of its owner", () => {
  const value = new TextEncoder().encode('{"host":"h","port":1}');
  assert.equal(decodeInstance("s/a", value, 7).instance.generation, 7);
});

test("fields of a later version are ignored", () => {
  const value = new TextEncoder().encode('{"host":"h","port":1,"colour":"red"}');
  assert.equal(decodeInstance("s/a", value, 1).instance.host, "h");
});

test("every malformed record is refused with an InstanceRecordError", async () => {
  const bad: [key: string, value: string][] = [
    ["", '{"host":"h","port":1}'],
    ["s", '{"host":"h","port":1}'],
    ["s/a/b", '{"host":"h","port":1}'],
    ["s/", '{"host":"h","port":1}'],
    ["s/%zz", '{"host":"h","port":1}'],
    ["s/a", ""],
    ["s/a", "null"],
    ["s/a", "[]"],
    ["s/a", '{"host":"h"}'],
    ["s/a", '{"host":1,"port":1}'],
    ["s/a", '{"host":"h","port":70000}'],
    ["s/a", '{"host":"h","port":1,"weight":"2"}'],
    ["s/a", '{"host":"h","port":1,"metadata":{"k":1}}'],
    ["s/a", '{"host":"h","port":1,"metadata":null}'],
    ["s/a", '{"host":"h","port":1,"generation":-1}'],
  ];
  for (const [key, value] of bad) {
    const bytes = new TextEncoder().encode(value);
    assert.throws(() => decodeInstance(key, bytes, 1), InstanceRecordError, `${key} ${value}`);
  }
  await fc.assert(
    fc.property(fc.string(), fc.uint8Array(), (key, value) => {
      assert.throws(() => decodeInstance(key, value, 1), InstanceRecordError);
    }),
    { seed: 1 },
  );
});

test("names that are too long or malformed for a key are refused", () => {
  assert.throws(() => instanceKey("s".repeat(200), "i".repeat(60)), /take 261 characters encoded, the limit is 255/);
  assert.throws(() => instanceKey("s", "\ud800"), /a name contains a lone surrogate/);
});
