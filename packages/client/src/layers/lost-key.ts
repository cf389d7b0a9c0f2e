// Tested in packages/conformance/test/calls/interceptor-keys.test.ts.
import { type CallOptions, encodeMessage, type InterceptorReply, isRpcError, Metadata, type Method } from "@pipit/core";
import { idempotencyKeyOf, type KeyOffer, orEmptyStruct, takeKeyOffer, toHex } from "@pipit/core/internal";
import type { ClientCall } from "../call/client-call.ts";
import { changed } from "../support/changed.ts";

type Send = (request: unknown, options: CallOptions) => Promise<InterceptorReply>;

/**
 * Gives an interceptor's exact repetition of a `once` call the key of the attempt whose connection was lost. After an
 * answer or a cancellation, the key is new: the server may have stored an error under the old one.
 */
export function keepingLostKey({ plan, options: given }: ClientCall, send: Send): Send {
  const { method, core } = plan;
  if (method.idempotency !== "once" || (given !== undefined && idempotencyKeyOf(given) !== undefined)) return send;
  let lost: { readonly key: string; readonly content: string } | undefined;
  /** A mutation's key, which the first attempt takes. */
  let offer: KeyOffer | undefined;
  return (request, options) => {
    const kept = lost !== undefined && lost.content === contentOf(method, request, options) ? lost : undefined;
    if (kept !== undefined) lost = undefined;
    const taken = takeKeyOffer(given);
    offer ??= taken;
    const key = kept?.key ?? taken?.key ?? core.createKey();
    return send(request, changed(options, { idempotencyKey: key })).catch((error: unknown) => {
      if (key === offer?.key) offer.errors.push(error);
      if (!isRpcError(error)) throw error;
      const isLost = error.code === "unavailable" && error.handled === "maybe" && error.serverMessage === undefined;
      // A refusal says nothing about the lost attempt.
      const isOpen = error.handled === "no" ? kept !== undefined || taken?.isOpen === true : isLost;
      const content = isOpen && lost === undefined ? contentOf(method, request, options) : undefined;
      if (content !== undefined) lost = { key, content };
      throw error;
    });
  };
}

/** What an attempt sends. An interceptor may copy it or change it in place, and other metadata may mean another write. */
function contentOf(method: Method, request: unknown, { metadata }: CallOptions): string | undefined {
  try {
    const bytes = encodeMessage(method, "request", orEmptyStruct(request, method.request));
    return toHex(bytes) + JSON.stringify([...new Metadata(metadata)]);
  } catch {
    return undefined;
  }
}
