/** Encodes and decodes repeated fields in the Protobuf interpreter. */
import {
  absentValue,
  chargeMemory,
  grownArrayWords,
  isAbsent,
  itemsOf,
  toContainer,
  withSegment,
} from "@pipit/codec/internal";
import type { ListPlan } from "../../match/plan.ts";
import { readPiece, writeField } from "./fields.ts";
import type { MemberNode, NodeOf } from "./node.ts";
import { checkPackedSize } from "../wire/costs.ts";
import { Wire, tagOf } from "../wire/wire-type.ts";

/** Builds the interpreter's encoder and decoder for a repeated field, packed or not. */
export function listNode(plan: ListPlan, nodeOf: NodeOf): MemberNode {
  const { number, packed, delimited, container } = plan;
  const node = nodeOf(plan.value);
  const isPackable = node.wire !== Wire.delimited;
  return {
    numbers: [number],
    write(out, value) {
      if (isAbsent(plan, value) && plan.makeDefault === undefined) return;
      const items = itemsOf(container, value === undefined ? plan.makeDefault?.() : value);
      if (items.length === 0) return;
      const isBlock = packed && isPackable && !node.isMessage;
      if (isBlock) out.varint(tagOf(number, Wire.delimited));
      const start = isBlock ? out.begin() : 0;
      let i = 0;
      try {
        for (; i < items.length; i++) {
          if (isBlock) node.write(out, items[i]);
          // As in JSON, `undefined` in a `ListValue` becomes null.
          else writeField(out, number, node, plan.value.kind === "json" ? (items[i] ?? null) : items[i], delimited);
        }
      } catch (error) {
        throw withSegment(error, `[${i}]`);
      }
      if (isBlock) out.end(start);
    },
    read(from, tag, slots, i) {
      const items = (slots[i] ??= []) as unknown[];
      const before = items.length;
      try {
        if (node.isMessage) {
          const piece = readPiece(from, tag);
          if (piece === undefined) return false;
          items.push(node.readPieces(from, piece));
        } else if ((tag & 7) === node.wire) {
          const item = node.read(from);
          if (item === undefined) return false;
          items.push(item);
        } else if (isPackable && (tag & 7) === Wire.delimited) {
          const { end } = from;
          const size = from.length();
          from.end = from.pos + size;
          checkPackedSize(from.bytes, from.pos, from.end, node.wire);
          while (from.pos < from.end) {
            const item = node.read(from);
            if (item !== undefined) items.push(item);
          }
          from.end = end;
        } else return false;
      } catch (error) {
        throw withSegment(error, `[${items.length}]`);
      }
      chargeMemory(items.length - before);
      return true;
    },
    finish(_from, slot) {
      const items = (slot ?? []) as unknown[];
      if (items.length === 0 && plan.absent !== "refused" && plan.makeDefault === undefined) return absentValue(plan);
      // The elements were charged as they were read.
      chargeMemory(grownArrayWords(items.length) - items.length);
      return toContainer(container, items);
    },
  };
}
