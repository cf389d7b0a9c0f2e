/** Writes a Zod value as ProtoJSON, as a caller would who reads the `.proto` and its comments. Uses no codec of Pipit. */
import type { ProtoField, ProtoMessage, ProtoType } from "pipit/protobuf";

export function callerJson(type: ProtoType, value: unknown): unknown {
  if (type === "bytes") return Buffer.from(value as Uint8Array).toString("base64");
  if (typeof type === "string") return type.endsWith("64") ? String(value) : value;
  if (type.name === "google.protobuf.Timestamp") return (value as Date).toISOString();
  if (type.name.startsWith("google.protobuf.")) return value;
  if (type.kind === "message") return messageJson(type, value);
  // Each name is the enum's prefix, and the value in upper case.
  const prefix = type.values[0]?.name.replace(/UNSPECIFIED$/, "");
  return `${prefix}${(value as string).toUpperCase()}`;
}

function messageJson({ doc, fields }: ProtoMessage, value: unknown): object {
  const entries = fields.flatMap((field) => {
    const part = doc.includes("stands for its only field") ? value : (value as Record<string, unknown>)[keyOf(field)];
    const isAbsent = part === undefined || (part === null && !holdsNull(field));
    return isAbsent ? [] : [[field.name, fieldJson(field, part)] as const];
  });
  return Object.fromEntries(entries);
}

/** Whether a field carries `null` as a value. Any other is absent for it, by its mark or by its default. */
function holdsNull({ doc, cardinality, type }: ProtoField): boolean {
  if (doc.includes("absent means null") || cardinality !== "one" || typeof type === "string") return false;
  if (type.kind !== "message") return false;
  const isWrapper = type.doc.includes("stands for its only field");
  return (
    type.name === "google.protobuf.Value" ||
    (isWrapper && type.fields.some((field) => field.doc.includes("absent means null")))
  );
}

function keyOf({ doc, name, jsonName }: ProtoField): string {
  return doc.includes("spelled like the field") ? name : jsonName;
}

function fieldJson({ cardinality, type }: ProtoField, value: unknown): unknown {
  if (cardinality === "one") return callerJson(type, value);
  if (Array.isArray(value)) return value.map((item) => callerJson(type, item));
  return Object.fromEntries(Object.entries(value as object).map(([key, item]) => [key, callerJson(type, item)]));
}
