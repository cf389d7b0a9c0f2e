import { type CallAcceptor, Metadata } from "@pipit/core";
import type { CallEnvironment } from "@pipit/core/internal";
import { withholdCookies } from "../server/access/cookies.ts";

/** Headers that a browser or a proxy vouches for. A script cannot set them with `fetch`, so no call may either. */
const reservedNames = /^(?:origin|referer|host|forwarded|via|x-real-ip|(?:x-forwarded|sec|proxy)-.*)$/;

/** Headers that a call may set although the handshake has them. */
const perCallNames = new Set(["authorization", "baggage", "tracestate"]);

/** The headers of a call that `identify` may read. It verifies their values, and does not rely on a proxy for them. */
const credentialNames: readonly string[] = ["authorization", "cookie"];

/** What the calls on a WebSocket inherit from its handshake. */
export interface Handshake {
  /** The request's headers, as an HTTP call would get them. */
  readonly metadata: Metadata | undefined;
  /** The names of all headers, including those whose values are not valid metadata. */
  readonly names: ReadonlySet<string>;
  /** The host that the client addressed. */
  readonly authority?: string | undefined;
  /** Whether calls may choose their routing tag. */
  readonly acceptTag: boolean;
  /** Creates the environment of a call, if the application has passed the handshake in. */
  readonly newEnvironment?: (() => CallEnvironment) | undefined;
}

/**
 * Returns an acceptor that adds the headers of a WebSocket's handshake, such as its cookies, to the metadata of each
 * call. A proxy sees only the handshake, so a header that it has set there must not be replaced by a call.
 */
export function webSocketAcceptor(
  acceptor: CallAcceptor,
  { metadata, names, authority, acceptTag, newEnvironment }: Handshake,
): CallAcceptor {
  const inherited = new Metadata(metadata);
  for (const [name] of metadata ?? []) {
    if (name === "upgrade" || name.startsWith("sec-websocket-")) inherited.delete(name);
  }
  return {
    lookup: (service, method) => acceptor.lookup(service, method),
    ready: () => acceptor.ready(),
    load: () => acceptor.load(),
    onIncompatibleCall: (method) => acceptor.onIncompatibleCall?.(method),
    onUnknownMethod: (call) => acceptor.onUnknownMethod?.({ ...call, authority }, newEnvironment?.()),
    onCall(call) {
      // These properties hide the getters of the native protocol's call.
      const own = call.metadata;
      const merged = merge(inherited, names, own);
      Object.defineProperty(call, "metadata", { value: merged });
      const hasOtherNames = own !== undefined && [...own].some(([name]) => !credentialNames.includes(name));
      if (hasOtherNames) Object.defineProperty(call, "trustedMetadata", { value: trustedPart(inherited, merged) });
      if (!acceptTag && call.tag !== undefined) Object.defineProperty(call, "tag", { value: undefined });
      withholdCookies(call);
      acceptor.onCall(Object.assign(call, { authority }), newEnvironment?.());
    },
  };
}

function merge(inherited: Metadata, names: ReadonlySet<string>, own: Metadata | undefined): Metadata {
  // The copy shares its entries until it is changed.
  const merged = new Metadata(inherited);
  if (own === undefined) return merged;
  for (const [name] of own) {
    if (reservedNames.test(name) || (names.has(name) && !perCallNames.has(name))) continue;
    // Forwarded to a Dubbo server, this would choose a routing tag.
    if (name === "dubbo.tag") continue;
    // Only browsers send an origin, and their cookies are the browser's to send.
    if (name === "cookie" && names.has("origin")) continue;
    merged.delete(name);
    for (const value of own.getAll(name)) merged.append(name, value);
  }
  return merged;
}

/** The handshake's headers with a call's credentials. */
function trustedPart(inherited: Metadata, merged: Metadata): Metadata {
  const trusted = new Metadata(inherited);
  for (const name of credentialNames) {
    trusted.delete(name);
    for (const value of merged.getAll(name)) trusted.append(name, value);
  }
  return trusted;
}
