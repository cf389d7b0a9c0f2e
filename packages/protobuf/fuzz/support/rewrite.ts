import { maxVarintBytes, writeVarint32 } from "@pipit/formats/internal";
import type { MemberPlan, MessagePlan, ValuePlan } from "../../src/match/plan.ts";
import { Wire, tagOf, wireTypeOf } from "../../src/codec/wire/wire-type.ts";
import { conversionOf } from "../../src/codec/nodes/well-known.ts";
import { below, type Random } from "../../../codec/fuzz/support/random.ts";

/** A field as it stands in a message. */
interface Field {
  readonly number: number;
  readonly wire: Wire;
  /** The value, without its length. That of a group ends with its second tag. */
  readonly body: Uint8Array;
}

/**
 * Writes a message again, in another form that means the same: fields in another order, integers and lengths in more bytes than they need,
 * lists in other blocks, messages in several pieces, and unknown fields in between.
 */
export function rewrite(random: Random, plan: ValuePlan, message: Uint8Array): Uint8Array {
  const { members } = messageOf(plan);
  const pieces = fieldsOf(message).flatMap((field) => again(random, members, field));
  if (below(random, 3) === 0) pieces.splice(below(random, pieces.length + 1), 0, unknownField(random, members));
  // The order counts among the fields of one member only.
  const lanes = new Map<unknown, Uint8Array[]>();
  for (const { owner, bytes } of pieces) lanes.set(owner, [...(lanes.get(owner) ?? []), bytes]);
  const mixed: Uint8Array[] = [];
  while (lanes.size > 0) {
    const owner = [...lanes.keys()][below(random, lanes.size)];
    const lane = lanes.get(owner) as Uint8Array[];
    mixed.push(lane.shift() as Uint8Array);
    if (lane.length === 0) lanes.delete(owner);
  }
  return joined(mixed);
}

interface Piece {
  readonly owner: unknown;
  readonly bytes: Uint8Array;
}

function again(random: Random, members: readonly MemberPlan[], { number, wire, body }: Field): Piece[] {
  const owner = members.find((member) =>
    member.kind === "oneof" ? member.cases.some((one) => one.number === number) : member.number === number,
  );
  const one = (content: Uint8Array, as: Wire = wire): Piece => ({ owner, bytes: field(random, number, as, content) });
  if (owner === undefined) return [one(body)];
  if (owner.kind === "map") return [one(entry(random, owner.value, body))];
  const value = owner.kind === "oneof" ? owner.cases.find((each) => each.number === number)?.value : owner.value;
  if (value === undefined) return [one(body)];
  const wanted = wireTypeOf(value);
  if (owner.kind === "list" && wanted !== Wire.delimited) {
    // Items of a block, or single ones: each becomes either.
    const items = wire === Wire.delimited ? itemsOf(wanted, body) : [body];
    return items.map((item) => (below(random, 2) === 0 ? one(item, wanted) : one(item, Wire.delimited)));
  }
  if (value.kind === "scalar" || value.kind === "enum") {
    if (owner.kind === "list" || below(random, 4) > 0) return [one(body)];
    // The last value counts.
    return [one(body), one(body)];
  }
  const inner = rewrite(random, value, body);
  if (owner.kind === "list" || below(random, 3) > 0) return [one(inner)];
  const parts = fieldsOf(inner);
  const cut = below(random, parts.length + 1);
  const part = (some: readonly Field[]): Piece =>
    one(joined(some.map((each) => field(random, each.number, each.wire, each.body))));
  return [part(parts.slice(0, cut)), part(parts.slice(cut))];
}

function entry(random: Random, value: ValuePlan, body: Uint8Array): Uint8Array {
  const isMessage = value.kind !== "scalar" && value.kind !== "enum";
  const parts = fieldsOf(body).map((part) => {
    const content = part.number === 2 && isMessage ? rewrite(random, value, part.body) : part.body;
    return field(random, part.number, part.wire, content);
  });
  return joined(below(random, 2) === 0 ? parts : parts.reverse());
}

function messageOf(plan: ValuePlan): MessagePlan {
  if (plan.kind === "message") return plan;
  if (plan.kind === "scalar" || plan.kind === "enum") throw new TypeError("No message");
  return messageOf(conversionOf(plan).plan);
}

/** The fields of a message. */
function fieldsOf(message: Uint8Array): Field[] {
  const fields: Field[] = [];
  for (let pos = 0; pos < message.length;) {
    const tag = varintAt(message, pos);
    const wire = (tag.value & 7) as Wire;
    const { start, end } = bodyAt(message, tag.end, wire);
    fields.push({ number: tag.value >>> 3, wire, body: message.subarray(start, end) });
    pos = end;
  }
  return fields;
}

function bodyAt(bytes: Uint8Array, pos: number, wire: Wire): { start: number; end: number } {
  if (wire === Wire.varint) return { start: pos, end: varintAt(bytes, pos).end };
  if (wire === Wire.fixed32) return { start: pos, end: pos + 4 };
  if (wire === Wire.fixed64) return { start: pos, end: pos + 8 };
  if (wire === Wire.groupStart) {
    for (let end = pos; ;) {
      const tag = varintAt(bytes, end);
      end = tag.end;
      if ((tag.value & 7) === Wire.groupEnd) return { start: pos, end };
      ({ end } = bodyAt(bytes, end, (tag.value & 7) as Wire));
    }
  }
  const { value, end } = varintAt(bytes, pos);
  return { start: end, end: end + value };
}

function itemsOf(wire: Wire, block: Uint8Array): Uint8Array[] {
  const items: Uint8Array[] = [];
  for (let pos = 0; pos < block.length;) {
    const { end } = bodyAt(block, pos, wire);
    items.push(block.subarray(pos, end));
    pos = end;
  }
  return items;
}

function varintAt(bytes: Uint8Array, start: number): { value: number; end: number } {
  let value = 0;
  for (let pos = start, scale = 1; ; pos++, scale *= 128) {
    const byte = bytes[pos] as number;
    value += (byte & 127) * scale;
    if (byte < 128) return { value, end: pos + 1 };
  }
}

function field(random: Random, number: number, wire: Wire, body: Uint8Array): Uint8Array {
  const parts = [varint(tagOf(number, wire))];
  if (wire === Wire.delimited) parts.push(longer(random, varint(body.length), 5));
  return joined([...parts, wire === Wire.varint ? longer(random, body, maxVarintBytes) : body]);
}

/** Sometimes adds bytes that an integer does not need. */
function longer(random: Random, integer: Uint8Array, most: number): Uint8Array {
  const more = below(random, 5) === 0 ? below(random, most - integer.length + 1) : 0;
  if (more === 0) return integer;
  const result = new Uint8Array(integer.length + more).fill(128);
  result.set(integer);
  (result[integer.length - 1] as number) |= 128;
  result[result.length - 1] = 0;
  return result;
}

function varint(value: number): Uint8Array {
  const bytes = new Uint8Array(maxVarintBytes);
  return bytes.subarray(0, writeVarint32(bytes, 0, value));
}

/** A field that the message does not have; sometimes a group. */
function unknownField(random: Random, members: readonly MemberPlan[]): Piece {
  const taken = members.flatMap((member) =>
    member.kind === "oneof" ? member.cases.map((one) => one.number) : member.number,
  );
  const number = Math.max(0, ...taken) + 1 + below(random, 5000);
  const inside = field(random, 3, Wire.delimited, random.bytes(3));
  const bytes =
    below(random, 2) === 0
      ? field(random, number, Wire.delimited, random.bytes(below(random, 9)))
      : joined([varint(tagOf(number, Wire.groupStart)), inside, varint(tagOf(number, Wire.groupEnd))]);
  return { owner: undefined, bytes };
}

function joined(parts: readonly Uint8Array[]): Uint8Array {
  return Uint8Array.from(parts.flatMap((part) => [...part]));
}
