import assert from "node:assert/strict";
import test from "node:test";
import { Metadata } from "@pipit/core";
import { acceptsGzip } from "./compression.ts";
import { fieldsToMetadata, metadataToFields } from "./metadata.ts";
import { type MessageSink, type PartialMessage, readMessages } from "./envelope.ts";
import { readStatus, statusToFields } from "./status.ts";
import { decodeStatusDetails, encodeStatusDetails } from "./status-details.ts";
import { decodeStatusText, encodeStatusText } from "./status-text.ts";
import { formatTimeout, parseTimeout, roundTimeout } from "./timeout.ts";

const timeouts: readonly (readonly [ms: number, text: string | undefined])[] = [
  [0, "1m"],
  [0.2, "1m"],
  [99, "99m"],
  [99.5, "100m"],
  [101, "110m"],
  [4990, "5000m"],
  [5001, "5100m"],
  [10_000, "10S"],
  [10_001, "11S"],
  [99_001, "100S"],
  [3_600_000, "3600S"],
  [1e15, "99000000S"],
  [Number.POSITIVE_INFINITY, undefined],
];

for (const [ms, text] of timeouts) {
  test(`a timeout of ${ms} ms is sent as ${text}`, () => {
    assert.equal(formatTimeout(ms), text);
    if (text === undefined || ms > 1e12) return;
    assert.equal(parseTimeout(text), roundTimeout(ms));
    assert.equal(formatTimeout(roundTimeout(ms)), text);
    assert.ok(roundTimeout(ms) >= ms);
  });
}

test("timeouts of all units are read, and malformed ones are not", () => {
  const texts = ["1H", "2M", "3S", "4m", "5000u", "6000000n", "00000001S"];
  assert.deepEqual(texts.map(parseTimeout), [3_600_000, 120_000, 3000, 4, 5, 6, 1000]);
  for (const text of ["", "5", "S", "123456789S", "-1S", "1.5S", "1s"]) assert.equal(parseTimeout(text), undefined);
});

test("texts of errors survive, whatever is in them", () => {
  assert.equal(encodeStatusText("100 % süß\n"), "100 %25 s%C3%BC%C3%9F%0A");
  assert.equal(encodeStatusText(" failed: "), "%20failed:%20");
  assert.equal(encodeStatusText(" ü "), "%20%C3%BC%20");
  for (const text of ["", " ", "plain", "%", "%zz", "a\0b", "😀 ünï", "x".repeat(500)]) {
    assert.equal(decodeStatusText(encodeStatusText(text)), text);
  }
  assert.equal(decodeStatusText("50% off%2"), "50% off%2");
  assert.equal(decodeStatusText("%FF"), "\ufffd");
});

test("a status survives, and a long one is cut so that every peer takes it", () => {
  const fields = statusToFields("not_found", "No order 7", Uint8Array.of(1, 2, 255));
  assert.deepEqual(fields, ["grpc-status", "5", "grpc-message", "No order 7", "grpc-status-details-bin", "AQL/"]);
  assert.deepEqual(readStatus(fields), { code: "not_found", message: "No order 7", details: Uint8Array.of(1, 2, 255) });
  assert.equal(readStatus(["grpc-status", "99"])?.code, "unknown");
  assert.equal(readStatus(["grpc-status", "0"])?.code, undefined);
  assert.equal(readStatus(["other", "0"]), undefined);
  const long = statusToFields("internal", "😀".repeat(10_000), undefined);
  assert.ok(long.join("").length < 2200);
  assert.match(readStatus(long)?.message ?? "", /^(?:😀)+…$/u);
});

test("details of errors survive, and malformed ones are left out", () => {
  const details = [
    { typeUrl: "type.googleapis.com/google.rpc.BadRequest", value: new Uint8Array(200).fill(7) },
    { typeUrl: "example.com/shop.v1.Sold", value: new Uint8Array() },
  ];
  const bytes = encodeStatusDetails("aborted", "sold", details);
  assert.deepEqual(decodeStatusDetails(bytes), details);
  for (let end = 0; end < bytes.length; end++) assert.ok(decodeStatusDetails(bytes.subarray(0, end)).length < 2);
  assert.deepEqual(decodeStatusDetails(Uint8Array.of(0xff, 0xff, 0xff)), []);
});

test("metadata survive, text without spaces around it and bytes as base64", () => {
  const fields = metadataToFields(new Metadata({ tenant: " a b ", "trace-bin": Uint8Array.of(255, 0) }));
  assert.deepEqual(fields, ["tenant", "a b", "trace-bin", "/wA"]);
  const back = fieldsToMetadata([":path", "/", "te", "trailers", "grpc-timeout", "1S", ...fields, "tenant", "c"]);
  assert.deepEqual(
    [...(back ?? [])],
    [
      ["tenant", "a b,c"],
      ["trace-bin", Uint8Array.of(255, 0)],
    ],
  );
  assert.equal(fieldsToMetadata(["content-type", "application/grpc"]), undefined);
  assert.equal(fieldsToMetadata(["name", "Jos\xc3\xa9"])?.get("name"), "Jos%C3%A9");
  assert.equal(fieldsToMetadata(["name", "Łódź"])?.get("name"), "%C5%81%C3%B3d%C5%BA");
  assert.equal(fieldsToMetadata(["name-bin", "Jos\xc3\xa9"]), undefined);
  assert.deepEqual(fieldsToMetadata(["trace-bin", "/wA="])?.get("trace-bin"), Uint8Array.of(255, 0));
});

test("metadata that gRPC cannot carry are refused with the reason", () => {
  for (const [name, value] of [
    ["grpc-timeout", "1S"],
    ["content-type", "text/plain"],
    ["keep-alive", "timeout=5"],
    ["token", Uint8Array.of(1)],
    ["name", "ünï"],
  ] as const) {
    assert.throws(() => metadataToFields(new Metadata({ [name]: value })), { code: "invalid_argument" });
  }
});

function recorder(maxMessageBytes: number): MessageSink & { readonly seen: string[] } {
  const seen: string[] = [];
  return {
    seen,
    maxMessageBytes,
    isReading: true,
    onMessage: (bytes, start, end, isCompressed) =>
      void seen.push(`${isCompressed} ${Buffer.from(bytes.subarray(start, end)).toString()}`),
  };
}

function message(text: string, flag = 0): Buffer {
  const bytes = Buffer.from(`\0\0\0\0\0${text}`);
  bytes[0] = flag;
  bytes.writeUInt32BE(text.length, 1);
  return bytes;
}

test("messages are the same, wherever their bytes are cut", () => {
  const body = Buffer.concat([message("one"), message(""), message("three", 1), message("x".repeat(20))]);
  for (let first = 0; first <= body.length; first++) {
    for (let second = first; second <= body.length; second++) {
      const sink = recorder(20);
      let partial: PartialMessage | undefined;
      for (const part of [body.subarray(0, first), body.subarray(first, second), body.subarray(second)]) {
        partial = readMessages(partial, part, 0, part.length, sink);
      }
      assert.equal(partial, undefined);
      assert.deepEqual(sink.seen, ["false one", "false ", "true three", `false ${"x".repeat(20)}`]);
    }
  }
});

test("a message above the limit is refused by its head, before memory is taken for it", () => {
  for (const part of [message("x".repeat(21)), message("x".repeat(21)).subarray(0, 5)]) {
    assert.throws(() => readMessages(undefined, part, 0, part.length, recorder(20)), { code: "resource_exhausted" });
  }
  const split = readMessages(undefined, Buffer.of(0, 255), 0, 2, recorder(20));
  assert.throws(() => readMessages(split, Buffer.of(255, 255, 255), 0, 3, recorder(20)), {
    code: "resource_exhausted",
  });
  assert.throws(() => readMessages(undefined, message("", 2), 0, 5, recorder(20)), { code: "internal" });
});

test("grpc-accept-encoding is a list with optional whitespace, whose length is not squared", () => {
  const accepts = (list: string): boolean => acceptsGzip(["grpc-accept-encoding", list]);
  for (const list of ["gzip", "identity,gzip", "identity , gzip , br", "identity,\tgzip"])
    assert.ok(accepts(list), list);
  for (const list of ["", "identity", "x-gzip", `identity${" ".repeat(4_000_000)}gzip`]) assert.ok(!accepts(list));
});
