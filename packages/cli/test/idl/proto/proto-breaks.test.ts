import assert from "node:assert/strict";
import { test } from "node:test";
import { parseProto, type Proto } from "@pipit/protobuf";
import { protoBreaks } from "../../../src/idl/proto/proto-breaks.ts";

/** What breaks if the members of a message change. */
function breaks(old: string, now: string): readonly string[] {
  const file = (members: string) =>
    parseProto(`syntax = "proto3"; message M { ${members} } enum E { E_A = 0; E_B = 1; } message L {}`);
  return protoBreaks(file(old), file(now));
}

test("what is safe is not reported", () => {
  const safe: readonly [old: string, now: string][] = [
    ["string a = 1;", "string a = 1; int32 b = 2;"],
    ["string a = 1; string b = 2;", "reserved 2; string a = 1;"],
    ["int32 a = 1;", "uint32 a = 1;"],
    ["string a = 1;", "optional string a = 1;"],
    ["string a = 1; string b = 2;", "string b = 2; string a = 1;"],
  ];
  for (const [old, now] of safe) assert.deepEqual(breaks(old, now), [], now);
});

test("what breaks old clients is named", () => {
  const rows: readonly [old: string, now: string, message: string][] = [
    ["string a = 1;", "string a = 2;", "M.a = 1: its number is now 2. Old clients read and write 1"],
    ["string a = 1;", "", "M.a = 1 was removed but not reserved. Add: reserved 1;"],
    ["int32 a = 1;", "string a = 1;", "M.a = 1: was int32, now string"],
    ["int32 a = 1;", "int64 a = 1;", "M.a = 1: was int32, now int64"],
    ["string a = 1;", "repeated string a = 1;", "M.a = 1: was string, now repeated string"],
    ["map<string, L> a = 1;", "map<int32, L> a = 1;", "M.a = 1: was map<string, L>, now map<int32, L>"],
    ["L a = 1;", "E a = 1;", "M.a = 1: was L, now E"],
    [
      "string a = 1;",
      "string b = 1;",
      "M.a = 1: was renamed to b, which breaks regenerated client code and JSON clients",
    ],
    [
      "string a = 1; string b = 2;",
      "oneof c { string a = 1; string b = 2; }",
      "M.a = 1: is now in the oneof c, so setting another field of the oneof clears it",
    ],
  ];
  for (const [old, now, message] of rows) assert.equal(breaks(old, now)[0], message);
});

test("a new field that is required breaks clients that do not send it", () => {
  const file = (members: string) => parseProto(`syntax = "proto2"; message M { ${members} }`);
  assert.deepEqual(protoBreaks(file(""), file("optional string a = 1; required string b = 2;")), [
    "M.b = 2: is new and required, and old clients do not send it",
  ]);
});

test("services, methods and enums count, too", () => {
  const old =
    parseProto(`syntax = "proto3"; message M { int32 x = 1; } message N {} enum E { A = 0; B = 1; C = 2; D = 3; }
    service S { rpc A(M) returns (M); rpc B(M) returns (M); rpc C(M) returns (N); } service T {}`);
  const now = parseProto(`syntax = "proto3"; message M { int32 x = 1; } enum E { A = 0; X = 1; C = 3; reserved 2; }
    service S { rpc A(M) returns (stream M); rpc C(M) returns (M); }`);
  assert.deepEqual(protoBreaks(old, now), [
    "S/A: its replies are now streamed",
    "S/B was removed: calls to it fail with unimplemented",
    "T was removed: calls to it fail with unimplemented",
    "E.B = 1: was renamed to X, which breaks regenerated client code and JSON clients",
    "E.C = 2: its number is now 3. Old clients read and write 2",
    "E.D = 3: was renamed to C, which breaks regenerated client code and JSON clients",
  ]);
});

test("a message that becomes an enum of the same name breaks its fields", () => {
  assert.deepEqual(breaks("message K {} K a = 1;", "enum K { K_A = 0; } K a = 1;"), [
    "M.a = 1: was message M.K, now enum M.K",
  ]);
});

test("a field cannot move to another oneof, but a oneof may be renamed and grow", () => {
  const old = "oneof pay { string card = 1; string voucher = 2; } oneof ship { string street = 3; }";
  assert.deepEqual(
    breaks(old, "oneof pay { string card = 1; } oneof ship { string street = 3; string voucher = 2; }"),
    ["M.voucher = 2: is now in the oneof ship, so setting another field of the oneof clears it"],
  );
  assert.deepEqual(breaks(old, old.replace("pay {", "payment { string cash = 4;")), []);
});

test("a field may leave its oneof in a request, but not in a reply", () => {
  const files = (rpc: string) =>
    [
      "oneof pay { string card = 1; string voucher = 2; }",
      "oneof pay { string card = 1; } optional string voucher = 2;",
    ].map((members) =>
      parseProto(`syntax = "proto3"; message M { ${members} } message E {} service S { rpc Run${rpc}; }`),
    ) as [Proto, Proto];
  assert.deepEqual(protoBreaks(...files("(M) returns (E)")), []);
  assert.match(protoBreaks(...files("(E) returns (M)")).join(), /^M\.voucher = 2: left the oneof pay/);
});

test("a field cannot change its message encoding", () => {
  const file = (options: string) => parseProto(`edition = "2023"; message M { M a = 1 ${options}; }`);
  const [prefixed, delimited] = [file(""), file("[features.message_encoding = DELIMITED]")];
  assert.deepEqual(protoBreaks(prefixed, delimited), ["M.a = 1: its encoding was LENGTH_PREFIXED, now DELIMITED"]);
  assert.deepEqual(protoBreaks(delimited, prefixed), ["M.a = 1: its encoding was DELIMITED, now LENGTH_PREFIXED"]);
  assert.deepEqual(protoBreaks(prefixed, file("[features.message_encoding = LENGTH_PREFIXED]")), []);
  assert.deepEqual(protoBreaks(delimited, delimited), []);
});

test("a changed JSON string of an enum value breaks JSON clients", () => {
  const [plain, custom] = ["", '[(pb.enumvalue.json).string = "settled"]'].map((option) =>
    parseProto(`edition = "2026"; enum E { E_NEW = 0; E_PAID = 1 ${option}; }
      message M { E e = 1; } service S { rpc A(M) returns (M); }`),
  );
  assert.ok(plain && custom);
  assert.deepEqual(protoBreaks(custom, custom), []);
  assert.deepEqual(protoBreaks(plain, custom), [
    'E.E_PAID = 1: its JSON string was "E_PAID", now "settled", which breaks JSON clients',
  ]);
});
