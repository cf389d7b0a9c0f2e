import { MemberLayout, toTimestamp, unknownKey, withSegment } from "@pipit/codec/internal";
import type { MemberPlan, MessagePlan, ValuePlan } from "../../match/plan.ts";
import { costOf } from "../wire/costs.ts";
import { fieldNode, oneofNode } from "./fields.ts";
import type { Input } from "../wire/input.ts";
import type { Output } from "../wire/output.ts";
import { listNode } from "./lists.ts";
import { mapNode } from "./maps.ts";
import type { MemberNode, MessageNode, NodeOf } from "./node.ts";
import { addRange, checkUnknown, keepUnknown } from "../wire/unknown-fields.ts";
import { Wire } from "../wire/wire-type.ts";

type WriteFields = (out: Output, value: unknown) => void;

/** The encoder and decoder of a field or oneof, with its index among the members of its message. */
interface IndexedMember {
  readonly i: number;
  readonly node: MemberNode;
}

/** The encoders and decoders of a message type's fields, arranged for writing and for lookup. Built on first use. */
interface Members {
  readonly all: readonly MemberNode[];
  /** The message's fields and oneofs, sorted by field number, which is the order in which they are written. */
  readonly sorted: readonly IndexedMember[];
  readonly byNumber: ReadonlyMap<number, IndexedMember>;
  readonly layout: MemberLayout;
}

/** Builds the encoder and decoder for a message. Those of its fields are built on first use, as it may be recursive. */
export function messageNode(plan: MessagePlan, nodeOf: NodeOf): MessageNode {
  let built: Members | undefined;
  const message: MessageNode = {
    isMessage: true,
    wire: Wire.delimited,
    writeFields(out, given) {
      const value = plan.acceptsDate ? toTimestamp(given) : given;
      built ??= buildMembers(plan, nodeOf);
      out.enter(value);
      const parts = built.layout.split(value);
      let at = 0;
      try {
        for (const { i, node } of built.sorted) {
          at = i;
          node.write(out, parts[i]);
        }
      } catch (error) {
        throw withSegment(error, built.layout.segmentOf(at));
      }
      const unknown = plan.isStrict ? (value as Record<string, unknown>)[unknownKey] : undefined;
      if (unknown !== undefined) out.bytes(checkUnknown(unknown));
      out.leave();
    },
    readPieces(from, pieces) {
      built ??= buildMembers(plan, nodeOf);
      from.enter();
      from.spendBudget(costOf(plan));
      const { pos, end } = from;
      const slots: unknown[] = [];
      for (let i = 0; i < plan.members.length; i++) slots.push(undefined);
      let unknown: number[] | undefined;
      for (let k = 0; k < pieces.length; k += 2) {
        from.pos = pieces[k] as number;
        from.end = pieces[k + 1] as number;
        while (from.pos < from.end) {
          const start = from.pos;
          if (!readField(from, built, slots) && plan.isStrict) unknown = addRange(unknown, start, from.pos);
        }
      }
      finishMembers(from, built, slots);
      const value = built.layout.assemble(slots);
      if (unknown !== undefined) keepUnknown(value, from.bytes, unknown);
      from.pos = pos;
      from.end = end;
      from.leave();
      return value;
    },
  };
  if (plan.versions !== undefined) message.writeFields = withVersions(message.writeFields, plan.versions, nodeOf);
  return message;
}

/**
 * If `write` rejects a value, lets the other versions of the message type write it, so that their fields, enum values
 * and oneof cases are sent. Nested messages do not retry during a retry, which would take exponential time.
 */
function withVersions(write: WriteFields, versions: () => readonly ValuePlan[], nodeOf: NodeOf): WriteFields {
  return (out, value) => {
    if (out.isRetrying) return write(out, value);
    const undo = out.checkpoint();
    try {
      write(out, value);
    } catch (error) {
      const { code } = error as { readonly code?: string };
      const canWrite = (other: ValuePlan): boolean => {
        undo();
        out.isRetrying = true;
        try {
          (nodeOf(other) as MessageNode).writeFields(out, value);
          return true;
        } catch {
          return false;
        } finally {
          out.isRetrying = false;
        }
      };
      if ((code !== "type" && code !== "variant") || !versions().some(canWrite)) throw error;
    }
  };
}

function buildMembers(plan: MessagePlan, nodeOf: NodeOf): Members {
  const all = plan.members.map((member) => memberNode(member, nodeOf));
  const placed = all.map((node, i): IndexedMember => ({ i, node }));
  return {
    all,
    sorted: [...placed].sort((a, b) => Math.min(...a.node.numbers) - Math.min(...b.node.numbers)),
    byNumber: new Map(placed.flatMap((one) => one.node.numbers.map((number) => [number, one] as const))),
    layout: new MemberLayout(plan),
  };
}

function memberNode(plan: MemberPlan, nodeOf: NodeOf): MemberNode {
  switch (plan.kind) {
    case "field":
      return fieldNode(plan, nodeOf);
    case "list":
      return listNode(plan, nodeOf);
    case "map":
      return mapNode(plan, nodeOf);
    case "oneof":
      return oneofNode(plan, nodeOf);
  }
}

/** Reads the next field into `slots`. Returns `false` if it was skipped as an unknown field. */
function readField(from: Input, { byNumber, layout }: Members, slots: unknown[]): boolean {
  const tag = from.tag();
  const member = byNumber.get(tag >>> 3);
  const { pos } = from;
  try {
    if (member?.node.read(from, tag, slots, member.i)) return true;
    from.pos = pos;
    from.skip(tag);
    return false;
  } catch (error) {
    throw member === undefined ? error : withSegment(error, layout.segmentOf(member.i));
  }
}

/** Converts the raw data read for each field of a message (`slots`) to the field's final value, in place. */
function finishMembers(from: Input, { all, layout }: Members, slots: unknown[]): void {
  let i = 0;
  try {
    for (; i < all.length; i++) slots[i] = (all[i] as MemberNode).finish(from, slots[i]);
  } catch (error) {
    throw withSegment(error, layout.segmentOf(i));
  }
}
