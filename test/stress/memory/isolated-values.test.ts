// In every format, decoded values share no mutable state, and an encoded message's buffer holds nothing else.
import assert from "node:assert/strict";
import { test } from "node:test";
import * as c from "@pipit/codec";
import { jsonCodec, jsonVariants } from "@pipit/formats/internal";
import { encodeMessage, service, unary } from "@pipit/core";
import { hessian } from "@pipit/dubbo";
import { parseProto, protobuf, protoJson } from "@pipit/protobuf";
import { parseThrift, thriftCodec } from "@pipit/thrift";
import { sampleSize } from "../../../tooling/sample.ts";
import { below, pick, type Random, seededRandom } from "../../../packages/codec/fuzz/support/random.ts";
import { sourcesOf } from "../../../packages/codec/test/engines.ts";

const seeds = sampleSize(25);
/** A codec interprets its first 20 messages, and runs compiled code after that. */
const messagesPerType = 26;

/** A type as a codec and in both IDLs, with a generator of values. Only a `complete` value has all its fields. */
interface Type {
  readonly codec: c.Codec<unknown>;
  readonly proto: string;
  readonly thrift: string;
  readonly sample: (complete: boolean) => unknown;
}

function typeOf(codec: c.AnyCodec, proto: string, thrift: string, sample: Type["sample"]): Type {
  return { codec: codec as c.Codec<unknown>, proto, thrift, sample };
}

/** Creates a struct `M0` whose fields have defaults of every mutable kind. `proto` and `thrift` are whole files. */
function randomType(random: Random): Type {
  const protos = ['syntax = "proto3"; import "google/protobuf/timestamp.proto";'];
  const thrifts: string[] = [];
  let count = 0;
  const leaves = [
    typeOf(c.string, "string", "string", () => `text ${random.u32()}`),
    typeOf(c.bytes, "bytes", "binary", () => random.bytes(below(random, 100))),
    typeOf(c.date, "google.protobuf.Timestamp", "i64", () => new Date(random.u32())),
  ];
  const field = (depth: number): Type => {
    const item = depth < 2 && below(random, 2) === 0 ? struct(depth + 1) : pick(random, leaves);
    const { codec, proto, thrift, sample } = item;
    const list = (complete: boolean) => Array.from({ length: below(random, 3) }, () => sample(complete));
    return pick(random, [
      item,
      { ...item, proto: `optional ${proto}` },
      typeOf(c.array(codec), `repeated ${proto}`, `list<${thrift}>`, list),
      typeOf(c.set(codec), `repeated ${proto}`, `set<${thrift}>`, (all) => new Set(list(all))),
      typeOf(c.map(c.i32, codec), `map<int32, ${proto}>`, `map<i32, ${thrift}>`, (all) => new Map(list(all).entries())),
      typeOf(c.record(codec), `map<string, ${proto}>`, `map<string, ${thrift}>`, (all) => ({ key: sample(all) })),
      typeOf(c.typedArray(Float64Array), "repeated double", "list<double>", () => Float64Array.of(random.u32())),
    ]);
  };
  const declare = ({ codec, sample }: Type): unknown =>
    /^(?:array|set|map|record|bytes)$/.test(codec["~def"].kind) && below(random, 4) === 0
      ? c.implicit(codec)
      : c.optional(codec, { default: sample(true) });
  const struct = (depth: number): Type => {
    const name = `M${count++}`;
    const fields = Array.from({ length: 1 + below(random, 4) }, (_, i) => ({ id: i + 1, ...field(depth) }));
    protos.push(`message ${name} { ${fields.map(({ id, proto }) => `${proto} f${id} = ${id};`).join(" ")} }`);
    thrifts.push(`struct ${name} { ${fields.map(({ id, thrift }) => `${id}: optional ${thrift} f${id};`).join(" ")} }`);
    const codec = c.struct(Object.fromEntries(fields.map((one) => [`f${one.id}`, declare(one)])));
    return typeOf(codec, name, name, (complete) => {
      const present = fields.filter(() => complete || below(random, 2) === 0);
      return Object.fromEntries(present.map(({ id, sample }) => [`f${id}`, sample(complete)]));
    });
  };
  return { ...struct(0), proto: protos.join("\n"), thrift: thrifts.join("\n") };
}

interface Format {
  encode(value: unknown): Uint8Array | string;
  decode(message: Uint8Array | string): unknown;
}

/** An earlier version of every type. Readers of its messages fill in all defaults. */
const Empty: c.AnyCodec = c.struct({});

const compilingFormats: Record<string, (type: Type) => Format> = {
  native: ({ codec }) => codec,
  versioned: ({ codec }) => c.versioned(codec) as Format,
  Protobuf: ({ codec, proto }) => protobuf(codec, parseProto(proto), "M0"),
  ProtoJSON: ({ codec, proto }) => protoJson(codec, parseProto(proto), "M0"),
  "Thrift binary": ({ codec, thrift }) => thriftCodec(codec, parseThrift(thrift), "M0"),
  "Thrift compact": ({ codec, thrift }) => thriftCodec(codec, parseThrift(thrift), "M0", { protocol: "compact" }),
  // Thrift writes the defaults of omitted fields, so only another writer makes the decoder create them.
  "Thrift, from an earlier writer": ({ codec, thrift }) => ({
    ...thriftCodec(codec, parseThrift(thrift), "M0"),
    encode: () => Uint8Array.of(0),
  }),
};

const formats: Record<string, (type: Type) => Format> = {
  ...compilingFormats,
  CBOR: () => c.any,
  Hessian: ({ codec }) => hessian(codec),
  JSON: ({ codec }) => textFormat(jsonCodec(codec)),
  "typed JSON": ({ codec }) => textFormat(jsonVariants(codec).typed),
  readerOf: ({ codec }) => ({ ...c.readerOf(codec, Empty), encode: () => new Uint8Array() }),
  encodeMessage({ codec }) {
    const { echo } = service("test.Echo", { echo: unary(codec, codec) }).methods;
    return {
      encode: (value) => encodeMessage(echo, "request", value),
      decode: (bytes: Uint8Array) => codec.decode(bytes),
    };
  },
};

function textFormat(json: ReturnType<typeof jsonCodec>): Format {
  return { encode: (value) => json.stringify(value), decode: (text) => json.parse(text) };
}

/** Changes every object in a decoded value. Fails if an object is in `seen`, because another value had it too. */
function overwrite(value: unknown, seen: Set<object>): void {
  if (typeof value !== "object" || value === null) return;
  if (value instanceof Uint8Array && Object.isFrozen(value)) return;
  assert.ok(!seen.has(value), "an object is shared");
  seen.add(value);
  if (ArrayBuffer.isView(value)) new Uint8Array(value.buffer).fill(0xee);
  else if (value instanceof Date) value.setTime(-1);
  else if (value instanceof Map || value instanceof Set) {
    for (const item of value.values()) overwrite(item, seen);
    value.clear();
  } else {
    for (const item of Object.values(value)) overwrite(item, seen);
    Object.assign(value, ["changed"]);
  }
}

function assertIsolated(format: Format, type: Type): void {
  const seen = new Set<object>();
  for (let i = 0; i < messagesPerType; i++) {
    const message = format.encode(type.sample(false));
    if (typeof message !== "string") assert.equal(message.buffer.byteLength, message.length, "the buffer holds more");
    const earlier = format.decode(message);
    const expected = structuredClone(earlier);
    overwrite(format.decode(message), seen);
    assert.deepEqual([earlier, format.decode(message)], [expected, expected]);
  }
}

for (const [name, formatOf] of Object.entries(formats)) {
  test(`${name}: changing a decoded value changes no other, and a message owns its buffer`, () => {
    for (let seed = 1; seed <= seeds; seed++) {
      const type = randomType(seededRandom(seed));
      try {
        const sources = sourcesOf(() => assertIsolated(formatOf(type), type));
        if (name in compilingFormats) assert.ok(sources.length > 0, "no code was compiled");
      } catch (cause) {
        throw new Error(`Seed ${seed}: ${String(cause)}\n${type.thrift}`, { cause });
      }
    }
  });
}

test("each unknown union case gets its own copy of the fallback", () => {
  const Other = c.struct({ notes: c.array(c.string) }, { name: "org.acme.Other" });
  const Newer = c.union({ other: Other, card: c.struct({ id: c.i32 }, { name: "org.acme.Card" }) });
  const Older = c.union({ other: Other }, { fallback: { type: "other", value: { notes: ["new"] } } });
  const card = { type: "card", value: { id: 1 } } as const;
  const reads = [
    () => c.readerOf(Older, Newer).decode(Newer.encode(card)),
    () => jsonCodec(Older).parse(jsonCodec(Newer).stringify(card)),
    () => hessian(Older).decode(hessian(Newer).encode(card)),
  ];
  for (const read of reads) {
    overwrite(read(), new Set());
    assert.deepEqual(read(), { type: "other", value: { notes: ["new"] } });
  }
});

test("a message of any size is a plain Uint8Array with its own buffer, unless copy is false", () => {
  const Blob = c.struct({ data: c.bytes });
  const codecs = [
    Blob,
    c.checked(c.struct({ data: c.bytes }), Blob),
    c.cbor({}),
    hessian(Blob),
    protobuf(Blob, parseProto('syntax = "proto3"; message Blob { bytes data = 1; }'), "Blob"),
    thriftCodec(Blob, parseThrift("struct Blob { 1: binary data }"), "Blob"),
  ];
  for (const codec of codecs) {
    const view = codec.encode({ data: Uint8Array.of(1) }, { copy: false });
    assert.ok(view.buffer.byteLength > view.length);
    for (const size of [0, 30_000, 70_000, 300_000, 2_000_000, 2_000_000, 10]) {
      const message = codec.encode({ data: new Uint8Array(size) }, {});
      assert.deepEqual([message.constructor, message.buffer.byteLength], [Uint8Array, message.length]);
    }
    assert.deepEqual(codec.decode(view), { data: Uint8Array.of(1) });
  }
});
