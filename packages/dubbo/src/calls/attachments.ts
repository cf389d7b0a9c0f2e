import { type Handled, maxMetadataBytes, Metadata, type OutgoingCall, RpcError } from "@pipit/core";
import {
  assertMetadataSize,
  type CallHeaders,
  formatHandled,
  parseCount,
  parseCriticality,
  parseHandled,
  parseRetryBudget,
  parseTraceparent,
  PipitHeader,
} from "@pipit/connection/unstable";
import type { HessianWriter } from "../hessian/hessian-writer.ts";
import { JavaMap } from "../hessian/java-values.ts";
import type { AttachmentNames } from "./attachment-names.ts";

/*
 * Attachments: names and values beside the arguments of a call, and beside its reply. They carry metadata, and what Pipit's calls have beyond
 * Dubbo's.
 */

/** Attachments by name. Values are text, or bytes of metadata. */
export type Attachments = Map<string, string | Uint8Array>;

/** Names that Dubbo uses itself, and that are no metadata. */
const dubbosNames: ReadonlySet<string> = new Set([
  "path",
  "interface",
  "version",
  "group",
  "timeout",
  "_TO",
  "dubbo",
  "generic",
  "return",
  "async",
  "id",
  "input",
  "output",
]);

const own = {
  /** Set by clients of ours, which understand the other names. */
  isOurs: "pipit",
  attempt: "pipit-attempt",
  code: "pipit-code",
  error: "pipit-error",
  retryAfterMs: "pipit-retry-after",
  /** Names of the metadata that the handler has set for the beginning of the reply, with commas between them. The rest are trailers. */
  early: "pipit-early",
} as const;

/** Whether Dubbo or Pipit uses this attachment name, so that metadata cannot. */
export function isReservedName(name: string): boolean {
  return dubbosNames.has(name) || name.startsWith("pipit");
}

/** @throws RpcError `invalid_argument` for metadata that cannot be sent */
function addMetadata(to: Attachments, metadata: Metadata | undefined): void {
  if (metadata === undefined) return;
  assertMetadataSize(metadata);
  for (const [name, value] of metadata) {
    if (isReservedName(name)) {
      throw new RpcError("invalid_argument", `Metadata "${name}" cannot be sent: Dubbo uses this name itself`, {
        handled: "no",
      });
    }
    to.set(name, value);
  }
}

/** What a request says beside its arguments. @throws RpcError `invalid_argument` for metadata that cannot be sent */
export function requestAttachments(call: OutgoingCall): Attachments {
  const { metadata, leftMs, attempt, idempotencyKey, retriesLent, criticality, traceparent } = call;
  const to: Attachments = new Map([[own.isOurs, "1"]]);
  addMetadata(to, metadata);
  if (leftMs !== Number.POSITIVE_INFINITY) to.set("timeout", String(Math.max(1, Math.ceil(leftMs))));
  if (attempt > 1) to.set(own.attempt, String(attempt));
  if (idempotencyKey !== undefined) to.set(PipitHeader.idempotencyKey, idempotencyKey);
  if (retriesLent > 0) to.set(PipitHeader.retryBudget, String(retriesLent));
  if (criticality !== 1) to.set(PipitHeader.criticality, String(criticality));
  if (traceparent !== undefined) to.set("traceparent", traceparent);
  return to;
}

/** What the attachments of a request say of its call. */
export interface CallFacts extends CallHeaders {
  /** Infinity if there is no deadline. */
  readonly timeoutMs: number;
  /** Whether the client is one of ours. */
  readonly isOurs: boolean;
}

export function readRequestAttachments(from: Attachments): CallFacts {
  const timeoutMs = parseCount(textOf(from, "timeout"), 0);
  const traceparent = textOf(from, "traceparent");
  from.delete("traceparent");
  return {
    metadata: toMetadata(from),
    timeoutMs: timeoutMs === 0 ? Number.POSITIVE_INFINITY : timeoutMs,
    attempt: Math.max(1, parseCount(textOf(from, own.attempt), 1)),
    traceparent: parseTraceparent(traceparent),
    idempotencyKey: textOf(from, PipitHeader.idempotencyKey),
    retriesLent: parseRetryBudget(textOf(from, PipitHeader.retryBudget)),
    criticality: parseCriticality(textOf(from, PipitHeader.criticality)),
    isOurs: from.has(own.isOurs),
  };
}

/** What a reply says beside its value. @throws RpcError `invalid_argument` for metadata that cannot be sent */
export function replyAttachments(
  metadata: Metadata | undefined,
  trailers: Metadata | undefined,
  retriesUsed: number,
): Attachments {
  const to: Attachments = new Map();
  if (metadata !== undefined) {
    addMetadata(to, metadata);
    to.set(own.early, [...to.keys()].join());
  }
  addMetadata(to, trailers);
  if (retriesUsed > 0) to.set(PipitHeader.retriesUsed, String(retriesUsed));
  return to;
}

/** The attachments of a failed call. See {@link formatHandled} for `isForPipit`. */
export function failureAttachments(
  failure: RpcError,
  metadata: Metadata | undefined,
  trailers: Metadata | undefined,
  retriesUsed: number,
  isRefused: boolean,
  isForPipit: boolean,
): Attachments {
  let to: Attachments;
  try {
    to = replyAttachments(metadata, trailers, retriesUsed);
  } catch {
    // The error must reach its caller, also if its trailers cannot.
    to = replyAttachments(metadata, undefined, retriesUsed);
  }
  const { code, error, retryAfterMs } = failure;
  const handled = formatHandled(failure, isRefused, isForPipit);
  to.set(own.code, code);
  if (handled !== undefined) to.set(PipitHeader.handled, handled);
  if (error !== undefined) to.set(own.error, error);
  if (retryAfterMs !== undefined) to.set(own.retryAfterMs, String(Math.ceil(retryAfterMs)));
  return to;
}

/** What the attachments of a reply say. Only servers of ours tell more than metadata. */
export interface ReplyFacts {
  /** What the handler has set for the beginning of the reply. */
  readonly metadata: Metadata | undefined;
  readonly trailers: Metadata | undefined;
  readonly retriesUsed: number;
  readonly code: string | undefined;
  readonly error: string | undefined;
  readonly handled: Handled | undefined;
  readonly isRefused: boolean;
  readonly retryAfterMs: number | undefined;
}

export function readReplyAttachments(from: Attachments): ReplyFacts {
  const handled = textOf(from, PipitHeader.handled);
  const retryAfterMs = parseCount(textOf(from, own.retryAfterMs), -1);
  const early = new Set(textOf(from, own.early)?.split(","));
  const both = Array.from(from);
  return {
    metadata: early.size === 0 ? undefined : toMetadata(both.filter(([name]) => early.has(name.toLowerCase()))),
    trailers: toMetadata(early.size === 0 ? both : both.filter(([name]) => !early.has(name.toLowerCase()))),
    retriesUsed: parseCount(textOf(from, PipitHeader.retriesUsed), 0),
    code: textOf(from, own.code),
    error: textOf(from, own.error),
    handled: parseHandled(handled),
    isRefused: handled === "refused",
    retryAfterMs: retryAfterMs < 0 ? undefined : retryAfterMs,
  };
}

/** Java's names may have capitals, which Pipit's have not. What cannot be metadata is left out, and so is what comes past their limit. */
function toMetadata(from: Iterable<[string, string | Uint8Array]>): Metadata | undefined {
  let metadata: Metadata | undefined;
  let size = 0;
  for (const [name, value] of from) {
    const lower = name.toLowerCase();
    if (isReservedName(name) || !/^[a-z0-9_.-]{1,128}$/.test(lower)) continue;
    size += lower.length + value.length + 4;
    if (size > maxMetadataBytes) break;
    metadata ??= new Metadata();
    metadata.set(lower, value);
  }
  return metadata;
}

function textOf(from: Attachments, name: string): string | undefined {
  const value = from.get(name);
  return typeof value === "string" ? value : undefined;
}

/** @param names how Java spells them */
export function writeAttachments(to: HessianWriter, attachments: Attachments, names: AttachmentNames): void {
  to.beginMap();
  for (const [name, value] of attachments) {
    to.text(names.of(name));
    if (typeof value === "string") to.text(value);
    else to.binary(value);
  }
  to.endMap();
}

/** Attachments as they were read. Java may send numbers and other objects in them: numbers become text, the rest is left out. */
export function toAttachments(sent: unknown): Attachments {
  const attachments: Attachments = new Map();
  if (!(sent instanceof JavaMap)) return attachments;
  sent.keys.forEach((name, i) => {
    const value = sent.values[i];
    if (typeof name !== "string") return;
    if (typeof value === "string" || value instanceof Uint8Array) attachments.set(name, value);
    else if (typeof value === "number" || typeof value === "bigint" || typeof value === "boolean")
      attachments.set(name, String(value));
  });
  return attachments;
}
