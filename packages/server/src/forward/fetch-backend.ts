// Tested in packages/conformance/test/calls/forward-fetch.test.ts.
import { type CallEnd, type CallOptions, type Context, Metadata, streamsInput } from "@pipit/core";
import { eachValue, type FetchBackend, fetchBackendKey, type ForwardingClient, methodPath } from "@pipit/core/internal";

/** Headers that HTTP reserves, or that every response has. A fetch client reports them, unlike `createClient`. */
const reserved = /^(?:(?:proxy-)?connection|keep-alive|transfer-encoding|upgrade|te|host|accept-encoding|user-agent)$/;
const general = /^(?:date|vary|x-accel-buffering|x-content-type-options|access-control-.*)$/;

/** Adapts the result of `createFetchClient` for `forward`. Returns undefined for any other value. */
export function adaptFetchClient(client: unknown): ForwardingClient | undefined {
  const backend = (client as { [fetchBackendKey]?: FetchBackend } | undefined)?.[fetchBackendKey];
  if (backend === undefined) return undefined;
  return {
    forwardingCaller(method, unvalidated) {
      if (streamsInput(method)) {
        throw new TypeError(
          `Cannot forward ${methodPath(method)}: fetch cannot stream requests. ` +
            "Use createClient, or give forward a contract without this method",
        );
      }
      const call = backend.callerOf(unvalidated);
      const send = (input: unknown, options: CallOptions): unknown => call(input, fetchOptions(options));
      return { send, sharesReplyStore: backend.sharesReplyStore, carriesFiles: true };
    },
  };
}

/** A fetch client inherits nothing from a parent call, so it is given that call's deadline and signal. */
function fetchOptions({ context, onMetadata, onEnd, ...options }: CallOptions): CallOptions {
  const parent = context as Context | undefined;
  return {
    ...options,
    timeoutMs: options.timeoutMs === Infinity ? parent?.remainingMs() : options.timeoutMs,
    signal: options.signal ?? parent?.signal,
    onMetadata: (headers) => onMetadata?.(ownHeaders(headers)),
    onEnd: (end: CallEnd) => onEnd?.({ ...end, metadata: end.metadata && ownHeaders(end.metadata) }),
  };
}

function ownHeaders(headers: Metadata): Metadata {
  const kept = new Metadata();
  for (const [name, value] of eachValue(headers)) {
    const isForProxies = name === "cache-control" && value === "no-transform";
    if (!reserved.test(name) && !general.test(name) && !isForProxies) kept.append(name, value);
  }
  return kept;
}
