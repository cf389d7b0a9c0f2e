// Tested in packages/conformance/test/calls/interceptor-keys.test.ts.
import { type CallOptions, type InterceptorReply, isRpcError, type Method } from "@pipit/core";
import { type KeyOffer, takeKeyOffer } from "@pipit/core/internal";
import type { ClientCall } from "../call/client-call.ts";
import { changed } from "../support/changed.ts";
import { metadataText } from "../support/metadata-text.ts";
import { requestSnapshot } from "../support/request-snapshot.ts";
import { sameBytes } from "../support/same-bytes.ts";

type Send = (request: unknown, options: CallOptions) => Promise<InterceptorReply>;

/** The key for the next attempt that has this request and metadata. Other metadata may mean another write. */
interface KeptKey {
  /** As it was when the attempt failed. Encoded, because an interceptor may then copy it, or change it in place. */
  readonly request: Uint8Array;
  readonly metadata: string;
  readonly key: string;
  /** Set if the key is a mutation's. */
  readonly offer: KeyOffer | undefined;
}

/**
 * Gives an interceptor's exact repetition of a `once` call the key of the attempt whose connection was lost. After an
 * answer or a cancellation, the key is new: the server may have stored an error under the old one.
 */
export function keepingLostKey(call: ClientCall, send: Send): Send {
  const { method, core } = call.plan;
  if (method.idempotency !== "once" || (call.options?.idempotencyKey ?? undefined) !== undefined) return send;
  const keptKeys: KeptKey[] = [];
  return (request, options) => {
    const metadata = metadataText(options.metadata);
    const kept = keptKeys.length === 0 ? undefined : take(keptKeys, requestSnapshot(method, request), metadata);
    const offer = kept?.offer ?? takeKeyOffer(call.options);
    const key = kept?.key ?? offer?.keyFor(requestSnapshot(method, request)) ?? core.createKey();
    return send(request, changed(options, { idempotencyKey: key })).catch((error: unknown) => {
      offer?.onFailed(error);
      // Once a mutation has a new key, the repetition must use it, or the mutation's own retry would not know the key.
      const isKept = offer?.isOpen === false || isUnanswered(error, kept !== undefined || offer !== undefined);
      const bytes = isKept ? requestSnapshot(method, request) : undefined;
      if (bytes !== undefined) keptKeys.push({ request: bytes, metadata, key: offer?.key ?? key, offer });
      throw error;
    });
  };
}

/** Whether a key's connection was lost, and no answer has come since. A refusal says nothing about earlier attempts. */
function isUnanswered(error: unknown, wasUnanswered: boolean): boolean {
  if (!isRpcError(error)) return false;
  if (error.handled === "no") return wasUnanswered;
  return error.code === "unavailable" && error.handled === "maybe" && error.serverMessage === undefined;
}

/** Removes and returns the key that was kept for an attempt. */
function take(keptKeys: KeptKey[], request: Uint8Array | undefined, metadata: string): KeptKey | undefined {
  const index = keptKeys.findIndex((kept) => kept.metadata === metadata && sameBytes(kept.request, request));
  return index === -1 ? undefined : keptKeys.splice(index, 1)[0];
}
