import { bytes, optional, Code, enumeration, type ReplyClaim, string, struct, union } from "pipit";

/** The stored reply of a `once` call. */
export type StoredReply = Extract<ReplyClaim, { readonly type: "replied" }>["reply"];

/** A stored reply as the database has it. */
export interface ReplyRow {
  readonly body: Uint8Array;
  readonly fingerprint: string | null;
  /** An error's details, as JSON. */
  readonly details: string | null;
}

/** The column `body`. Earlier releases read and write it too, so it cannot get new fields. */
const StoredReplyCodec = union({
  reply: bytes,
  error: struct({
    code: enumeration(Object.values(Code) as [Code, ...Code[]]),
    message: string,
    error: optional(string),
    data: optional(bytes),
  }),
});

export function encodeReply(reply: StoredReply): ReplyRow {
  return {
    body: StoredReplyCodec.encode(
      reply.type === "reply" ? { type: "reply", value: reply.bytes } : { type: "error", value: reply },
    ),
    fingerprint: reply.fingerprint ?? null,
    details: reply.type === "error" && reply.details !== undefined ? JSON.stringify(reply.details) : null,
  };
}

export function decodeReply({ body, fingerprint, details }: ReplyRow): StoredReply {
  const kept = StoredReplyCodec.decode(body);
  const common = fingerprint === null ? {} : { fingerprint };
  if (kept.type === "reply") return { type: "reply", bytes: kept.value, ...common };
  return { type: "error", ...kept.value, ...common, ...(details === null ? {} : { details: JSON.parse(details) }) };
}
