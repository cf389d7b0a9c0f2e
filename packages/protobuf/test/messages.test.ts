import assert from "node:assert/strict";
import { test } from "node:test";
import { CodecError, Reader, Writer } from "@pipit/codec";
import { round } from "../fuzz/messages.ts";
import { round as roundOfFiles } from "../fuzz/syntaxes.ts";
import { seededRandom } from "../../codec/fuzz/support/random.ts";
import { randomMessage } from "../fuzz/support/random-message.ts";
import { MessageCodec } from "../src/codec/message-codec.ts";
import type { MemberPlan, MessagePlan, ValuePlan } from "../src/match/plan.ts";
import { sampleSize } from "../../../tooling/sample.ts";

const string = { kind: "scalar", wire: "string", type: "string" } as const;
const u32: ValuePlan = { kind: "scalar", wire: "uint32", type: "u32" };

function message(...members: readonly MemberPlan[]): MessagePlan {
  return { kind: "message", name: "M", form: "object", members };
}

function field(name: string, number: number, value: ValuePlan, more: object = {}): MemberPlan {
  return { kind: "field", name, number, value, presence: "implicit", absent: "refused", ...more };
}

function list(name: string, number: number, value: ValuePlan): MemberPlan {
  return { kind: "list", name, number, value, packed: true, container: "array", absent: "refused" };
}

const ways = ["never", "always"] as const;

function bytes(text: string): Uint8Array {
  return Uint8Array.from(Buffer.from(text.replaceAll(" ", ""), "hex"));
}

test("any value of any message comes back, from other writers' forms too, and hostile bytes are read or refused, the same in both ways", () => {
  for (let seed = 1; seed <= sampleSize(10); seed++) round(seededRandom(seed));
});

test("the same holds for files of all syntaxes, and for messages of another version", () => {
  for (let seed = 1; seed <= sampleSize(10); seed++) roundOfFiles(seededRandom(seed));
});

test("a type is compiled once it is used often, with the same bytes and values before and after", () => {
  const { plan, sample } = randomMessage(seededRandom(5));
  const value = sample();
  const codec = new MessageCodec(plan);
  const first = Buffer.from(codec.encode(value)).toString("hex");
  for (let i = 0; i < 250; i++) {
    const encoded = codec.encode(value);
    assert.equal(Buffer.from(encoded).toString("hex"), first);
    assert.deepEqual(codec.decode(encoded), value);
  }
});

for (const compile of ways) {
  const codecOf = (plan: MessagePlan): MessageCodec => new MessageCodec(plan, { compile });
  const how = compile === "always" ? "compiled" : "interpreted";

  test(`${how}: an error names the path and the reason`, () => {
    const line = message(field("price", 1, u32), field("at", 2, { kind: "date" }, { presence: "explicit" }));
    const codec = codecOf(message(list("lines", 1, line), field("name", 2, string)));
    const at = new Date(0);
    const refused = (work: () => unknown, expected: string): void => {
      assert.throws(work, (error) => {
        assert.ok(error instanceof CodecError);
        assert.equal(error.message, expected);
        return true;
      });
    };
    refused(
      () =>
        codec.encode({
          lines: [
            { price: 1, at },
            { price: -1, at },
          ],
          name: "",
        }),
      "$.lines[1].price: expected u32, got number -1",
    );
    refused(() => codec.encode({ lines: [{ price: 1 }], name: "" }), "$.lines[0].at: expected date, got undefined");
    refused(() => codec.encode({ lines: [] }), "$.name: expected string, got undefined");
    refused(() => codec.encode({ lines: {}, name: "" }), "$.lines: expected array, got object");
    refused(() => codec.decode(bytes("0a02 0801")), "$.lines[0].at: is missing");
    refused(() => codec.decode(bytes("1203 61ff62")), "$.name: expected UTF-8");
    refused(() => codec.decode(bytes("1205 6162")), "$.name: unexpected end of input");
  });

  test(`${how}: a writer keeps what was in it, and its position after an error`, () => {
    const codec = codecOf(message(field("name", 1, string)));
    const writer = new Writer(4);
    writer.bytes[writer.pos++] = 7;
    codec.encodeTo(writer, { name: "a name that needs more room" });
    const end = writer.pos;
    assert.throws(() => codec.encodeTo(writer, { name: 5 }), CodecError);
    assert.equal(writer.pos, end);
    assert.equal(writer.bytes[0], 7);
    assert.deepEqual(codec.decodeFrom(new Reader(writer.bytes, 1, end)), { name: "a name that needs more room" });
  });

  test(`${how}: half a surrogate pair is sent as U+FFFD`, () => {
    const codec = codecOf(message(field("name", 1, string)));
    for (const [text, expected] of [
      ["\ud83d", "\ufffd"],
      ["a\udc00b", "a\ufffdb"],
      [`${"x".repeat(40)}\ud800`, `${"x".repeat(40)}\ufffd`],
      [`${"é".repeat(70)}\ud800é`, `${"é".repeat(70)}\ufffdé`],
    ] as const) {
      assert.deepEqual(codec.decode(codec.encode({ name: text })), { name: expected });
    }
  });

  test(`${how}: a getter of the value may encode with the same codec`, () => {
    const codec = codecOf(message(field("name", 1, string), field("id", 2, u32)));
    const value = {
      name: "outer",
      get id() {
        return codec.encode({ name: "inner", id: 1 }).length;
      },
    };
    assert.deepEqual(codec.decode(codec.encode(value)), { name: "outer", id: 9 });
  });

  test(`${how}: a default may be decoded with the same codec`, () => {
    const makeDefault = (): unknown => (codec.decode(bytes("0801 1203616263")) as { name: string }).name;
    const explicit = { presence: "explicit", makeDefault };
    const codec: MessageCodec = codecOf(message(field("id", 1, u32), field("name", 2, string, explicit)));
    const rows = codecOf(message(list("rows", 1, message(field("name", 1, string, explicit))), field("id", 2, u32)));
    assert.deepEqual(codec.decode(bytes("0805")), { id: 5, name: "abc" });
    assert.deepEqual(rows.decode(bytes("0a00 0a00 1005")), { rows: [{ name: "abc" }, { name: "abc" }], id: 5 });
  });

  test(`${how}: messages inside each other are limited to 512 levels, and a cycle is called one`, () => {
    const members: MemberPlan[] = [];
    const plan: MessagePlan = { kind: "message", name: "Node", form: "object", members };
    members.push(field("next", 1, plan, { presence: "explicit", absent: "undefined" }));
    const codec = codecOf(plan);
    interface Node {
      next?: Node;
    }
    const chain = (length: number): Node => {
      let node: Node = {};
      for (let i = 1; i < length; i++) node = { next: node };
      return node;
    };
    assert.deepEqual(codec.decode(codec.encode(chain(512))), chain(512));
    assert.throws(() => codec.encode(chain(513)), { code: "depth" });
    const cycle: Node = {};
    cycle.next = cycle;
    assert.throws(() => codec.encode(cycle), { code: "cycle" });
    let deep = new Uint8Array(0);
    while (deep.length < 4000) deep = Uint8Array.from([10, (deep.length & 127) | 128, deep.length >> 7, ...deep]);
    assert.throws(() => codec.decode(deep), { code: "depth" });
  });

  test(`${how}: many empty messages are refused before they fill the memory`, () => {
    const map = { kind: "map", key: string, value: u32, container: "map", absent: "refused" } as const;
    const wide = message(...Array.from({ length: 200 }, (_, i) => ({ ...map, name: `map${i}`, number: i + 1 })));
    const codec = codecOf(message(list("rows", 1, wide)));
    const empty = (count: number): Uint8Array =>
      Uint8Array.from({ length: 2 * count }, (_, i) => (i % 2 === 0 ? 10 : 0));
    assert.equal((codec.decode(empty(500)) as { rows: unknown[] }).rows.length, 500);
    assert.throws(() => codec.decode(empty(10_000)), { code: "limit" });
  });

  test(`${how}: names that no identifier can be are values, never code`, () => {
    const names = ["__proto__", "constructor", '"];bad(', "a b", "\u2028", "`${1}`"];
    const codec = codecOf(
      message(...names.map((name, i) => field(name, i + 1, u32, { presence: "explicit", absent: "undefined" }))),
    );
    const value = Object.fromEntries(names.map((name, i) => [name, i]));
    assert.deepEqual(codec.decode(codec.encode(value)), value);
    assert.deepEqual(codec.decode(codec.encode({})), {});
  });
}
