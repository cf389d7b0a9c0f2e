// Google's implementation reads the zeros that Pipit sends although canonical encoders omit them.
import assert from "node:assert/strict";
import { test } from "node:test";
import { array, bool, enumeration, i32, optional, string, struct } from "@pipit/codec";
import { parseProto, protobuf, type ProtoMessage } from "../src/index.ts";
import { jsonTranscoder } from "../src/internal.ts";
import { fromJson, googlePeer, protobufjsPeer } from "./implementations.ts";

const text = `syntax = "proto3"; enum Role { ROLE_UNSPECIFIED = 0; ROLE_USER = 1; }
  message Old { bool on = 1; string note = 2; Role role = 3; int32 id = 4; repeated string tags = 5; int32 size = 6; }
  message New { optional bool on = 1; optional string note = 2; optional Role role = 3; int32 id = 4; }`;
const proto = parseProto(text);
const Patch = struct({
  on: optional(bool),
  note: optional(string),
  role: optional(enumeration(["user", "other"], { fallback: "other" })),
  id: i32,
  tags: array(string),
  size: i32,
});
const patch = { on: false, note: "", role: "other", id: 7, tags: [], size: 0 } as const;
const bytes = Uint8Array.from(protobuf(Patch, proto, "Old").encode(patch));

test("a peer without presence reads a sent zero as before, and a peer with presence sees that it is set", () => {
  const batches = ["Old", "New"].map((name) => ({ proto: text, name, messages: [bytes] }));
  const [withoutPresence, withPresence] = googlePeer(batches);
  assert.deepEqual(withoutPresence, [Uint8Array.of(32, 7)]);
  assert.deepEqual(withPresence, [Uint8Array.of(8, 0, 18, 0, 24, 0, 32, 7)]);
  assert.deepEqual([...(protobufjsPeer(batches)[1]?.[0] ?? [])], [8, 0, 18, 0, 24, 0, 32, 7]);
});

test("ProtoJSON with all zeros is the same message", () => {
  const contract = { type: Patch, printsZeros: true };
  const { toJson } = jsonTranscoder(proto.types.get("Old") as ProtoMessage, [proto], undefined, contract);
  const json = JSON.parse(toJson(bytes)) as object;
  assert.deepEqual(json, { ...patch, role: "ROLE_UNSPECIFIED" });
  assert.deepEqual(fromJson([{ proto: text, name: "Old", json }]), ["2007"]);
});
