// Recursive Thrift structs that grow in width, in depth or by repeated fields, for a reader that knows only some of the fields:
// splitting the stream, decoding, and sending the value on take work in proportion to its length.
import assert from "node:assert/strict";
import { isCodecError, Reader, Writer } from "@pipit/codec";
import { checkGrowth, type Family } from "../../../tooling/growth.ts";
import { asInCall, times, warmedUp } from "../../codec/fuzz/support/growth.ts";
import { below, pick, type Random, seededRandom } from "../../codec/fuzz/support/random.ts";
import { StructCodec } from "../src/codec/struct-codec.ts";
import type { MemberPlan, StructPlan, ValuePlan } from "../src/match/plan.ts";
import { BufferedSplitter } from "../src/protocol/buffered-splitter.ts";
import { MessageType, mostHeadBytes, writeHead } from "../src/protocol/message-head.ts";
import { binary, compact, type Protocol } from "../src/protocol/protocol.ts";
import { randomStruct } from "./support/random-struct.ts";

const bytesPerSize = 20_000;
const i32: ValuePlan = { kind: "scalar", wire: "i32", type: "i32" };
const string: ValuePlan = { kind: "scalar", wire: "string", type: "string" };

/** A field by which a struct contains structs of its own type. */
interface Link {
  readonly name: string;
  readonly planOf: (item: ValuePlan) => ValuePlan;
  readonly valueOf: (children: unknown[]) => unknown;
}

const listOf = (item: ValuePlan): ValuePlan => ({ kind: "list", wire: "list", item, container: "array" });
const links: readonly Link[] = [
  { name: "list", planOf: listOf, valueOf: (children) => children },
  {
    name: "lists",
    planOf: (item) => listOf(listOf(item)),
    valueOf: (children) => children.map((child) => [child]),
  },
  {
    name: "set",
    planOf: (item) => ({ kind: "list", wire: "set", item, container: "set" }),
    valueOf: (children) => new Set(children),
  },
  {
    name: "keys",
    planOf: (key) => ({ kind: "map", key, value: i32, container: "map" }),
    valueOf: (children) => new Map(children.map((child, i) => [child, i])),
  },
  {
    name: "values",
    planOf: (value) => ({ kind: "map", key: i32, value, container: "map" }),
    valueOf: (children) => new Map(children.map((child, i) => [i, child])),
  },
  {
    name: "record",
    planOf: (value) => ({ kind: "map", key: string, value, container: "record" }),
    valueOf: (children) => Object.fromEntries(children.map((child, i) => [`k${i}`, child])),
  },
  {
    name: "unions",
    planOf: (item) => listOf({ kind: "struct", name: "U", form: "union", members: [member("node", 1, item)] }),
    valueOf: (children) => children.map((value) => ({ type: "node", value })),
  },
];

function member(name: string, id: number, value: ValuePlan): MemberPlan {
  return { name, id, value, absent: "undefined", isRequired: false };
}

/** A recursive struct with a payload and all links, except for the `omitted` fields. */
function nodePlan(payload: StructPlan, omitted: readonly string[], keepsUnknown: true | undefined): StructPlan {
  const members: MemberPlan[] = [];
  const plan: StructPlan = { kind: "struct", name: "Node", form: "object", members, keepsUnknown };
  // The compact protocol writes a negative id in full, so the fields of several structs can be concatenated.
  const all = [
    member("payload", -1, payload),
    ...links.map(({ name, planOf }, i) => member(name, i + 1, planOf(plan))),
  ];
  members.push(...all.filter(({ name }) => !omitted.includes(name)));
  return plan;
}

function encode(codec: StructCodec, value: unknown): Uint8Array {
  const writer = new Writer();
  codec.encodeTo(writer, value);
  return writer.take();
}

/** Finds the end of a call in the buffered transport, which arrives in chunks. */
function split(protocol: Protocol, body: Uint8Array, chunkBytes: number): void {
  const name = Uint8Array.of(0x66);
  const writer = new Writer(mostHeadBytes(name));
  writer.pos = writeHead(writer, protocol, MessageType.call, name, 1);
  let messages = 0;
  const splitter = new BufferedSplitter(protocol, {
    maxMessageBytes: Infinity,
    isReading: true,
    onMessage: () => void messages++,
    onTooLong: () => assert.fail("too long"),
    onFault: (detail) => assert.fail(detail),
  });
  splitter.push(writer.take());
  for (let at = 0; at < body.length; at += chunkBytes) splitter.push(body.subarray(at, at + chunkBytes));
  assert.equal(messages, 1);
}

/** Messages of one random shape. */
export function family(seed: number): Family {
  const random = seededRandom(seed);
  const protocol = pick(random, [binary, compact]);
  const compile = pick(random, ["always", "never"] as const);
  const growth = pick(random, ["width", "depth", "repeated fields"] as const);
  const chunkBytes = pick(random, [13, 1460, 65_536]);
  const keepsUnknown = pick(random, [true, undefined] as const);
  const omitted = ["payload", ...links.map(({ name }) => name)].filter(() => below(random, 4) === 0);
  const path = times(1 + below(random, 3), () => pick(random, links));
  const { plan, sample } = randomStruct(random);
  const payload = sample();
  const writer = new StructCodec(protocol, nodePlan(plan, [], undefined), { compile: "never" });
  const reader = new StructCodec(protocol, nodePlan(plan, omitted, keepsUnknown), { compile });
  const parent = (level: number, children: unknown[]): object => {
    const { name, valueOf } = path[level % path.length]!;
    return { payload, [name]: valueOf(children) };
  };
  const leafBytes = encode(writer, { payload }).length;
  const build = (size: number): Uint8Array => {
    const count = Math.ceil(bytesPerSize / (leafBytes + 20)) * size;
    if (growth === "repeated fields") {
      const struct = encode(writer, parent(0, [{}]));
      return Buffer.concat([...times(count, () => struct.subarray(0, -1)), struct.subarray(-1)]);
    }
    let node = parent(
      0,
      times(count, () => ({ payload })),
    );
    // A link takes up to three of the 512 levels.
    const depth = growth === "depth" ? Math.min(size, 160) : path.length;
    for (let level = 1; level < depth; level++) node = parent(level, [node]);
    return encode(writer, node);
  };
  const names = path.map(({ name }) => name).join();
  return warmedUp({
    name: `${protocol.name}, ${growth} of ${names}, ${keepsUnknown ? "keeps" : "skips"} [${omitted.join()}], compile ${compile}`,
    size: 1,
    isRefusal: isCodecError,
    build(size) {
      const body = build(size);
      return {
        bytes: body.length,
        decode() {
          split(protocol, body, chunkBytes);
          const value = asInCall(() => reader.decodeFrom(new Reader(body)));
          return encode(reader, value);
        },
      };
    },
  });
}

/** Checks one family. */
export async function round(random: Random): Promise<void> {
  await checkGrowth(import.meta.url, random.u32());
}
