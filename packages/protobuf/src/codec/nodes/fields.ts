/** Fields with one value, and oneofs: what they have in common is that a message may come in several pieces. */
import { absentValue, caseOf, fail, isAbsent, withSegment } from "@pipit/codec/internal";
import type { CasePlan, FieldPlan, OneofPlan } from "../../match/plan.ts";
import type { Input } from "../wire/input.ts";
import type { MemberNode, NodeOf, Pieces, ValueNode } from "./node.ts";
import type { Output } from "../wire/output.ts";
import { leavesOut } from "./scalars.ts";
import { Wire, tagOf } from "../wire/wire-type.ts";

/** Whether an absent field is read as zero. */
export function isZeroIfAbsent({ presence, absent, makeDefault }: FieldPlan): boolean {
  return presence === "implicit" && (absent === "refused" || makeDefault !== undefined);
}

/** Writes a field with its tag. */
export function writeField(out: Output, number: number, node: ValueNode, value: unknown, delimited = false): void {
  if (delimited && node.message !== undefined) {
    out.varint(tagOf(number, Wire.groupStart));
    node.message.writeFields(out, value);
    out.varint(tagOf(number, Wire.groupEnd));
    return;
  }
  out.varint(tagOf(number, node.wire));
  node.write(out, value);
}

/**
 * Start and end of the message in the field with this tag. `undefined` if the field contains none. Whether it is a group does not matter: some
 * tools, such as grpcurl, write none where an edition asks for one.
 */
export function readPiece(from: Input, tag: number): Pieces | undefined {
  const wire = tag & 7;
  if (wire === Wire.groupStart) return [from.pos, from.group(tag)];
  if (wire !== Wire.delimited) return undefined;
  const size = from.length();
  const start = from.take(size);
  return [start, start + size];
}

/**
 * Reads a field with one value. Returns the value, or the pieces of a message, which is read when all of them are known; `before` has those so
 * far. Returns `undefined` for what counts as an unknown field.
 */
function readSlot(from: Input, tag: number, node: ValueNode, before: unknown): unknown {
  if (node.message === undefined) return (tag & 7) === node.wire ? node.read(from) : undefined;
  const piece = readPiece(from, tag);
  if (piece === undefined || before === undefined) return piece;
  (before as Pieces).push(...piece);
  return before;
}

/** The value of what {@link readSlot} returned. */
function valueOf(from: Input, { message }: ValueNode, slot: unknown): unknown {
  return message === undefined ? slot : message.readPieces(from, slot as Pieces);
}

/** The node of a field with one value. */
export function fieldNode(plan: FieldPlan, nodeOf: NodeOf): MemberNode {
  const { number, presence, makeDefault, delimited } = plan;
  const node = nodeOf(plan.value);
  const isImplicit = presence === "implicit";
  return {
    numbers: [number],
    write(out, given) {
      let value = given;
      if (isAbsent(plan, value)) {
        if (presence === "required") fail("missing", "the .proto requires it");
        if (!isImplicit || makeDefault === undefined) return;
        value = makeDefault();
      }
      if (!isImplicit || !node.isZero(value)) writeField(out, number, node, value, delimited);
    },
    read(from, tag, slots, i) {
      const slot = readSlot(from, tag, node, slots[i]);
      if (slot !== undefined) slots[i] = slot;
      return slot !== undefined;
    },
    finish(from, slot) {
      if (slot !== undefined) return valueOf(from, node, slot);
      if (isZeroIfAbsent(plan)) return node.zero();
      const { value, absent } = plan;
      if (value.kind === "enum" && leavesOut(value) && absent === "refused" && makeDefault === undefined) {
        fail("missing", `is missing, or none of ${value.choices.map(({ name }) => name).join(", ")}`);
      }
      return absentValue(plan);
    },
  };
}

interface Case extends CasePlan {
  readonly node: ValueNode;
}

/** What was read of a oneof. */
interface Chosen {
  readonly one: Case;
  readonly slot: unknown;
}

/** The node of a oneof. */
export function oneofNode(plan: OneofPlan, nodeOf: NodeOf): MemberNode {
  const { segment = ".value" } = plan;
  const cases: readonly Case[] = plan.cases.map((one) => ({ ...one, node: nodeOf(one.value) }));
  const byTag = new Map(cases.map((one) => [one.tag, one]));
  const byNumber = new Map(cases.map((one) => [one.number, one]));
  return {
    numbers: cases.map(({ number }) => number),
    write(out, value) {
      if (isAbsent(plan, value)) return;
      const { number, node, delimited } = caseOf(byTag, value);
      try {
        writeField(out, number, node, (value as { value: unknown }).value, delimited);
      } catch (error) {
        throw withSegment(error, segment);
      }
    },
    read(from, tag, slots, i) {
      const one = byNumber.get(tag >>> 3) as Case;
      const before = slots[i] as Chosen | undefined;
      // The last case that was sent counts. Only pieces of the same one are merged.
      const slot = readSlot(from, tag, one.node, before?.one === one ? before.slot : undefined);
      if (slot !== undefined) slots[i] = { one, slot } satisfies Chosen;
      return slot !== undefined;
    },
    finish(from, slot) {
      if (slot === undefined) return absentValue(plan);
      const { one, slot: inner } = slot as Chosen;
      try {
        return { type: one.tag, value: valueOf(from, one.node, inner) };
      } catch (error) {
        throw withSegment(error, segment);
      }
    },
  };
}
