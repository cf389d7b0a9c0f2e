import assert from "node:assert/strict";
import test from "node:test";
import { between, seededRandom } from "@pipit/simulation";
import { type HeaderFields, HpackDecoder } from "./hpack-decoder.ts";
import { HeaderBlock, HpackEncoder } from "./hpack-encoder.ts";

function decode(decoder: HpackDecoder, bytes: Uint8Array): HeaderFields {
  return decoder.decode(bytes, 0, bytes.length, keepFields);
}

const keepFields = (fields: HeaderFields): HeaderFields => fields;
const hex = (text: string): Buffer => Buffer.from(text.replaceAll(" ", ""), "hex");

/** From RFC 7541, appendix C.3 and C.4: three requests on one connection, without and with Huffman codes. */
const requests: readonly HeaderFields[] = [
  [":method", "GET", ":scheme", "http", ":path", "/", ":authority", "www.example.com"],
  [":method", "GET", ":scheme", "http", ":path", "/", ":authority", "www.example.com", "cache-control", "no-cache"],
  [
    ":method",
    "GET",
    ":scheme",
    "https",
    ":path",
    "/index.html",
    ":authority",
    "www.example.com",
    "custom-key",
    "custom-value",
  ],
];
const examples = {
  "without Huffman codes": [
    "8286 8441 0f77 7777 2e65 7861 6d70 6c65 2e63 6f6d",
    "8286 84be 5808 6e6f 2d63 6163 6865",
    "8287 85bf 400a 6375 7374 6f6d 2d6b 6579 0c63 7573 746f 6d2d 7661 6c75 65",
  ],
  "with Huffman codes": [
    "8286 8441 8cf1 e3c2 e5f2 3a6b a0ab 90f4 ff",
    "8286 84be 5886 a8eb 1064 9cbf",
    "8287 85bf 4088 25a8 49e9 5ba9 7d7f 8925 a849 e95b b8e8 b4bf",
  ],
};

for (const [name, blocks] of Object.entries(examples)) {
  test(`the decoder reads the RFC's requests ${name}`, () => {
    const decoder = new HpackDecoder(16_384);
    assert.deepEqual(
      blocks.map((block) => decode(decoder, hex(block))),
      requests,
    );
  });
}

test("the encoder writes the RFC's requests", () => {
  const encoder = new HpackEncoder();
  const blocks = requests.map((fields) => Buffer.from(encoder.encode(new HeaderBlock(fields))));
  assert.deepEqual(blocks, examples["without Huffman codes"].map(hex));
});

test("a block is interpreted once while the table is the same, and again after it has changed", () => {
  const decoder = new HpackDecoder(16_384);
  let interpreted = 0;
  const interpret = (fields: HeaderFields): HeaderFields => {
    interpreted++;
    return fields;
  };
  const read = (text: string): HeaderFields => decoder.decode(hex(text), 0, hex(text).length, interpret);
  read("4001 6101 31"); // a: 1, added to the table
  assert.deepEqual(read("be"), ["a", "1"]);
  assert.deepEqual(read("be"), ["a", "1"]);
  assert.equal(interpreted, 2);
  read("4001 6201 32"); // b: 2 takes its index
  assert.deepEqual(read("be"), ["b", "2"]);
});

test("a block that adds to the table does so each time", () => {
  const decoder = new HpackDecoder(16_384);
  for (let i = 0; i < 3; i++) decode(decoder, hex("4001 6101 31"));
  assert.deepEqual(decode(decoder, hex("be bf c0")), ["a", "1", "a", "1", "a", "1"]);
});

test("the table drops its oldest fields when it is full", () => {
  const decoder = new HpackDecoder(65_536);
  // Four fields of 1,033 bytes do not fit into 4,096.
  for (const name of ["61", "62", "63", "64"]) {
    decode(decoder, Buffer.concat([hex(`4001 ${name} 7f e906`), Buffer.alloc(1000, "v")]));
  }
  assert.equal(decode(decoder, hex("c0"))[0], "b");
  assert.throws(() => decode(decoder, hex("c1")), { code: 9 });
});

test("a table of per-call values keeps the newest, in order", () => {
  const decoder = new HpackDecoder(16_384);
  // Each field counts 64 bytes, so the table holds 64.
  const id = (count: number): string => String(count).padStart(31, "0");
  for (let count = 1; count <= 300; count++)
    decode(decoder, Buffer.concat([hex("4001 61 1f"), Buffer.from(id(count))]));
  assert.deepEqual(decode(decoder, hex("be bf fd")), ["a", id(300), "a", id(299), "a", id(237)]);
  assert.throws(() => decode(decoder, hex("fe")), { code: 9 });
});

test("blocks are cached again after many that never repeated", () => {
  const decoder = new HpackDecoder(16_384);
  const blockOf = (value: number): Buffer => Buffer.concat([hex("0001 61 04"), Buffer.from(String(1000 + value))]);
  for (let count = 1; count <= 1000; count++) decode(decoder, blockOf(count));
  const results = Array.from({ length: 100 }, () => decode(decoder, blockOf(0)));
  assert.deepEqual(results.at(-1), ["a", "1000"]);
  assert.ok(new Set(results).size <= 16);
});

const malformed: Readonly<Record<string, string>> = {
  "index 0": "80",
  "an index that the table does not have": "be",
  "an integer that never ends": "ffff ffff ffff ff",
  "a field that is cut off": "4001",
  "a string longer than the block": "4005 61",
  "a table larger than we offer": "3fe2 1f",
  "a change of the table after a field": "8220",
};

for (const [name, block] of Object.entries(malformed)) {
  test(`the decoder refuses ${name}`, () => {
    assert.throws(() => decode(new HpackDecoder(16_384), hex(block)), { name: "Http2Fault", code: 9 });
  });
}

test("a list above the limit is cut, and one far above it is refused", () => {
  // One byte of the block stands for 1,033 bytes of the list.
  const decoder = new HpackDecoder(4000);
  const field = Buffer.concat([hex("4001 61 7f e906"), Buffer.alloc(1000, "v")]);
  decode(decoder, field);
  const bomb = (count: number): Buffer => Buffer.alloc(count, 0xbe);
  const isCut = decoder.decode(bomb(5), 0, 5, (fields, cut) => ({ count: fields.length / 2, cut }));
  assert.deepEqual(isCut, { count: 3, cut: true });
  assert.throws(() => decode(decoder, bomb(131)), { code: 11 });
});

test("what the encoder writes, the decoder reads, whatever the peer's table and its changes", () => {
  const random = seededRandom(11);
  const pick = (count: number): number => between(random, 0, count - 1);
  for (let round = 0; round < 50; round++) {
    const encoder = new HpackEncoder();
    const decoder = new HpackDecoder(1_000_000);
    const blocks = Array.from({ length: 20 }, () => {
      const fields = Array.from({ length: pick(6) }, () => [`name-${pick(30)}`, "v".repeat(pick(300))]).flat();
      return new HeaderBlock(fields, pick(2) === 0 ? [] : ["te", "trailers", "once", String(pick(1000))]);
    });
    for (let step = 0; step < 200; step++) {
      if (pick(40) === 0) encoder.setTableSize([0, 100, 1000, 4096, 65_536][pick(5)] as number);
      const block = blocks[pick(blocks.length)] as HeaderBlock;
      assert.deepEqual(decode(decoder, Uint8Array.from(encoder.encode(block))), [...block.fields, ...block.literals]);
    }
  }
});

test("a decoder is plain until the first invalid name or unprintable value, at any position", () => {
  const isPlainAfter = (name: string, value: string) => {
    const block = Uint8Array.from(new HpackEncoder().encode(new HeaderBlock([], [name, value])));
    return new HpackDecoder(8192).decode(
      block,
      0,
      block.length,
      (_fields, _isTruncated, isPrevalidated) => isPrevalidated,
    );
  };
  for (let code = 0; code < 256; code++) {
    for (const at of [0, 1, 2, 3, 99, 100]) {
      const value = `${"~".repeat(at)}${String.fromCharCode(code)}${" ".repeat(100 - at)}`;
      assert.equal(isPlainAfter("x-a", value), code >= 0x20 && code < 0x7f, `${code} at ${at}`);
    }
  }
  for (const name of ["X-A", "a b", "", "upgrade", "transfer-encoding"])
    assert.equal(isPlainAfter(name, "1"), false, name);
});
