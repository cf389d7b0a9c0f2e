/** Distinguishes the messages that `pipit export` derived from validators from those that users wrote for them. */
import type { ProtoMessage } from "@pipit/protobuf";

/** The comment above a derived message. It is stored in users' files, so it must never change. */
export const derivedMark = "Maintained by pipit export.";

export function hasDerivedMark({ doc }: ProtoMessage): boolean {
  return doc.includes(derivedMark);
}
