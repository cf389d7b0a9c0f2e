/** Values as programs have them: entities of libraries, cut text, and a great many small parts. What encodes also decodes. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { MessageChannel } from "node:worker_threads";
import { any, array, bytes, cbor, type Codec, map, record, set, string, struct, typedArray, u8 } from "../src/index.ts";
import { engines } from "./engines.ts";

class DocumentId {
  readonly #text: string;
  /** What must not be sent. */
  readonly cache = { hash: 1 };
  constructor(text: string) {
    this.#text = text;
  }
  toJSON(): string {
    return this.#text;
  }
}

function sent(value: unknown, codec: Codec<unknown> = any): unknown {
  return codec.decode(codec.encode(value));
}

describe("an object with a toJSON, in any", () => {
  const id = new DocumentId("507f");

  it("is sent as that says, wherever it is", () => {
    assert.equal(sent(id), "507f");
    assert.deepEqual(sent({ id, all: [id], of: new Map([[id, id]]), seen: new Set([id]) }), {
      id: "507f",
      all: ["507f"],
      of: new Map([["507f", "507f"]]),
      seen: new Set(["507f"]),
    });
    for (const engine of engines) {
      const codec = engine.of(struct({ id: any, by: map(any, u8) }));
      assert.deepEqual(codec.decode(codec.encode({ id, by: new Map([[id, 1]]) })), {
        id: "507f",
        by: new Map([["507f", 1]]),
      });
    }
  });

  it("may have it from anywhere: a URL, a plain object, one that returns itself or another such object", () => {
    assert.equal(sent(new URL("http://x/y")), "http://x/y");
    assert.equal(sent({ amount: 5, toJSON: () => "5 EUR" }), "5 EUR");
    assert.equal(sent({ amount: 5, twice: () => 10, toJSON: () => "5 EUR" }), "5 EUR");
    assert.equal(sent({ amount: 5, toJSON: () => "5 EUR" }, cbor({ deterministic: true })), "5 EUR");
    class Same {
      a = 1;
      toJSON(): this {
        return this;
      }
    }
    assert.deepEqual(sent(new Same()), { a: 1 });
    class Outer {
      toJSON(): unknown {
        return { id, at: new Date(5) };
      }
    }
    assert.deepEqual(sent(new Outer()), { id: "507f", at: new Date(5) });
  });

  it("stays a date, bytes or a list of numbers if it is one", () => {
    const values = [new Date(5), Float32Array.of(1.5), new Map([[1, 2]]), new Set([1])];
    assert.deepEqual(sent(values), values);
    assert.deepEqual(sent(Buffer.from("ab")), Uint8Array.of(97, 98));
  });

  it("is refused where two would become one, where its toJSON throws, and where there is no end", () => {
    assert.throws(() => any.encode(new Set([id, new DocumentId("507f")])), { code: "type" });
    assert.throws(
      () =>
        any.encode(
          new Map<unknown, number>([
            [id, 1],
            ["507f", 2],
          ]),
        ),
      { code: "type" },
    );
    const cause = new Error("closed");
    const throwing = {
      toJSON(): never {
        throw cause;
      },
    };
    assert.throws(() => any.encode([throwing]), { code: "getter", path: "$[0].toJSON", cause });
    class Endless {
      toJSON(): Endless {
        return new Endless();
      }
    }
    assert.throws(() => any.encode(new Endless()), { code: "depth" });
  });

  it("is sent as its own fields with `toJSON: false`", () => {
    assert.deepEqual(sent([id], cbor({ toJSON: false })), [{ cache: { hash: 1 } }]);
    assert.throws(() => cbor({ toJSON: false }).encode(new URL("http://x")), { code: "type" });
  });
});

describe("half an emoji", () => {
  const half = "Hello 👋".slice(0, 7);
  const arrives = "Hello \ufffd";

  for (const engine of engines) {
    it(`${engine.name}: arrives as U+FFFD in values of any length and neighbourhood`, () => {
      const codec = engine.of(array(struct({ title: string })));
      for (const around of ["", "水", "é".repeat(300), "水".repeat(300), "x".repeat(70_000)]) {
        const titles = [half, around + half, "\ude00", `${half}${around}`, around];
        const read = codec.decode(codec.encode(titles.map((title) => ({ title }))));
        assert.deepEqual(
          read.map(({ title }) => title),
          [arrives, around + arrives, "\ufffd", `${arrives}${around}`, around],
        );
      }
      assert.ok(codec.is([{ title: half }]));
      const values = engine.of(struct({ a: any, tags: set(string), by: record(string) }));
      assert.deepEqual(values.decode(values.encode({ a: [half], tags: new Set([half]), by: { a: half } })), {
        a: [arrives],
        tags: new Set([arrives]),
        by: { a: arrives },
      });
    });

    it(`${engine.name}: is refused as a key, and where two elements would become one`, () => {
      for (const [codec, value] of [
        [record(u8), { [half]: 1 }],
        [map(string, u8), new Map([[half, 1]])],
        [map(any, u8), new Map([[half, 1]])],
        [any, { [half]: 1 }],
        [any, new Map([[half, 1]])],
      ] as [Codec<unknown>, unknown][]) {
        assert.throws(() => engine.of(codec).encode(value), { code: "text" });
      }
      for (const codec of [set(string), set(any), any] as Codec<unknown>[]) {
        assert.throws(() => engine.of(codec).encode(new Set(["\ud800", "\ud801"])), { code: "type" });
      }
    });
  }
});

describe("a great many small parts", () => {
  const count = 300_000;
  const parts: Readonly<Record<string, (i: number) => unknown>> = {
    "pairs of numbers": (i) => [i % 100, -i % 100],
    "empty arrays": () => [],
    objects: () => ({ a: 1 }),
    "dates of whole seconds": (i) => new Date(i * 1000),
    "short bytes": (i) => Uint8Array.of(i),
    sets: () => new Set([1]),
    maps: () => new Map([[1, 1]]),
  };
  for (const [what, part] of Object.entries(parts)) {
    it(`${count} ${what} come back, alone and in a schema`, () => {
      const values = Array.from({ length: count }, (_, i) => part(i));
      assert.deepEqual((sent(values) as unknown[]).at(-1), values.at(-1));
      const codec = struct({ a: any, b: array(any) });
      const { a, b } = codec.decode(codec.encode({ a: values, b: values }));
      assert.deepEqual([(a as unknown[]).length, b.length, b.at(-1)], [count, count, values.at(-1)]);
    });
  }
});

describe("values that take far more memory than bytes", () => {
  const most = 1_048_576;
  const empty = new Uint8Array(0);
  const kinds: Readonly<Record<string, readonly [Codec<unknown>, unknown]>> = {
    "byte strings": [array(bytes), empty],
    "typed arrays": [array(typedArray(Int8Array)), new Int8Array(0)],
    sets: [array(set(u8)), new Set()],
    maps: [array(map(u8, u8)), new Map()],
    "byte strings in any": [any, empty],
    "byte strings in many any": [array(any), empty],
  };
  for (const engine of engines) {
    for (const [what, [schema, value]] of Object.entries(kinds)) {
      it(`${engine.name}: ${what} have one limit for encoding and decoding`, () => {
        const codec = engine.of(schema);
        const bytes = codec.encode(new Array(most).fill(value));
        assert.equal((codec.decode(bytes, { views: true }) as unknown[]).length, most);
        assert.throws(() => codec.encode(new Array(most + 1).fill(value)), { code: "limit" });
        // A message that another program wrote: one element more than the count in its head.
        const more = new Uint8Array(bytes.length + 2);
        more.set(bytes);
        more.set(bytes.subarray(-2), bytes.length);
        if (schema === any) new DataView(more.buffer).setUint32(1, most + 2);
        else more[0] = (more[0] as number) + 1;
        assert.throws(() => codec.decode(more), { code: schema === any ? "limit" : /limit|trailing/ });
      });
    }

    it(`${engine.name}: a longer message may have one for each 4 bytes`, () => {
      const codec = engine.of(array(bytes));
      const values = new Array(most + 100_000).fill(Uint8Array.of(1, 2, 3));
      assert.equal((codec.decode(codec.encode(values), { views: true }) as unknown[]).length, values.length);
    });
  }
});

describe("elements that take no bytes", () => {
  for (const engine of engines) {
    it(`${engine.name}: encode as long as decoders accept them, however they are spread`, () => {
      const one = engine.of(array(struct({})));
      const many = engine.of(array(array(struct({}))));
      const empty = (count: number): object[] => Array.from({ length: count }, () => ({}));
      for (const [codec, value] of [
        [one, empty(16)],
        [one, empty(65_536)],
        [many, new Array(1000).fill(empty(16))],
        [many, new Array(1000).fill(empty(70))],
      ] as [Codec<unknown>, unknown[]][]) {
        assert.equal((codec.decode(codec.encode(value)) as unknown[]).length, value.length);
      }
      assert.throws(() => one.encode(empty(100_000)), { code: "limit" });
      assert.throws(() => many.encode(new Array(1000).fill(empty(100))), { code: "limit" });
    });
  }
});

describe("messages that are transferred to another thread", () => {
  it("leave the others as they were", () => {
    const codec = struct({ name: string, data: bytes });
    for (const size of [0, 1000, 30_000, 200_000]) {
      const messages = ["a", "b", "c"].map((name) =>
        codec.encode({ name, data: new Uint8Array(size) }, { copy: false }),
      );
      const { port1, port2 } = new MessageChannel();
      try {
        port1.postMessage(messages[1], [messages[1]?.buffer as ArrayBuffer]);
      } catch (error) {
        assert.equal((error as Error).name, "DataCloneError");
      }
      port1.close();
      port2.close();
      assert.deepEqual(
        [messages[0], messages[2]].map((message) => codec.decode(message as Uint8Array).name),
        ["a", "c"],
      );
    }
  });
});
