import { type Codec, fingerprintOf } from "@pipit/codec";
import { type Method, RpcError } from "@pipit/core";
import { getOrInsert } from "@pipit/core/internal";
import { callHasRun } from "./call-has-run.ts";
import { codecOf } from "./convert-result.ts";
import type { StoredReply } from "./reply-store.ts";
import { convertBytes, type ConvertibleReply } from "./store-extensions.ts";

const fingerprints = /* @__PURE__ */ new WeakMap<Codec<unknown>, string>();

/** Adds the fingerprint of the result's codec, if that encodes fields by position. */
export function withFingerprint(result: StoredReply, writer: Method): StoredReply {
  const fingerprint = fingerprintFor(result, writer);
  return fingerprint === undefined ? result : { ...result, fingerprint };
}

/**
 * Returns the bytes of a stored reply, or of an error's data, in the encoding of `reader`.
 *
 * @throws RpcError `data_loss` if another codec has written them, and the store cannot convert them
 */
export function bytesFor(reader: Method, stored: ConvertibleReply, bytes: Uint8Array): Uint8Array {
  const converted = stored[convertBytes]?.(bytes);
  if (converted !== undefined) return converted;
  // A database may return `null` or "" for a column that was added later.
  if (!stored.fingerprint || stored.fingerprint === fingerprintFor(stored, reader)) return bytes;
  // Not `internal`, after which callers try again with a new key.
  throw new RpcError("data_loss", `${callHasRun}, but its result was stored with another version of the contract`);
}

function fingerprintFor(result: StoredReply, method: Method): string | undefined {
  const codec = codecOf(result, method);
  return codec && getOrInsert(fingerprints, codec, () => fingerprintOf(codec));
}
