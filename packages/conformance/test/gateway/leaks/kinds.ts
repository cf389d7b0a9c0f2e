// Everything that a backend can send, and whether a gateway's caller can read it. Before you let a kind pass, name its
// place in docs/gateway.md, under "What a caller can read".
import { type Code, type Context, Metadata, RpcError } from "pipit";
import type { Route } from "../../same-result/routes.ts";
import { allowsTwoContracts } from "./contracts.ts";

/** One place for a secret. */
export interface Kind {
  /**
   * Set if the place passes a gateway. That can leak a secret, so warn of it in docs/gateway.md, in a row
   * that begins with this text. Default: it never passes.
   */
  readonly passesAs?: string | undefined;
  /** Whether a route's protocol is sure to carry it. A leak counts on every route. Default: true. */
  readonly isCarriedBy?: (route: Route) => boolean;
  /** Whether only a stream lets it pass. */
  readonly needsStream?: true;
}

/** What a backend's handler sends. */
interface HandlerKind extends Kind {
  /** Returns the fields of the reply, or the error to throw. */
  readonly send: (marker: string, context: Context) => object;
}

/** What a proxy or a middleware sends instead of the backend. */
interface PageKind extends Kind {
  readonly page: (marker: string) => { status: number; headers: Record<string, string>; body: string };
}

/** The only name in the option `replyMetadata`, if the gateway has that option. */
export const listedName = "x-listed";

/** The row of the kinds that pass only if the gateway has the option `replyMetadata`. */
export const listedMetadata = "reply metadata that `replyMetadata` lists";

const declaredFields = "declared fields of replies, stream items and error data";
const answerText = "text of a refusal";

const faultCodes: readonly Code[] = [
  "unknown",
  "internal",
  "unimplemented",
  "unavailable",
  "deadline_exceeded",
  "data_loss",
];

const hasMetadata = ({ encoding, scheme }: Route): boolean => encoding !== "thrift" || scheme !== undefined;
/** A Thrift exception has only its fields. */
const hasDeclaredText = ({ encoding }: Route): boolean => encoding !== "thrift";

function declared(error: string, fields: object, text = "No"): RpcError {
  return new RpcError("failed_precondition", text, { error, data: { text: "", secret: "", ...fields } });
}

function withDetail(code: Code, type: string, marker: string): RpcError {
  const value = Uint8Array.of(0x0a, marker.length, ...Buffer.from(marker));
  return new RpcError(code, "No", { details: [{ typeUrl: `type.googleapis.com/${type}`, value }] });
}

/** Over Dubbo, headers and trailers are attachments. */
function metadataKinds(name: string, passesAs?: string): Record<string, HandlerKind> {
  const inside = (part: "replyMetadata" | "trailers", code?: Code): HandlerKind => ({
    isCarriedBy: hasMetadata,
    send(marker, context) {
      context[part].set(name, marker);
      return code === undefined ? {} : new RpcError(code, "No");
    },
  });
  const ofError = (code: Code): HandlerKind => ({
    isCarriedBy: hasMetadata,
    send: (marker) => new RpcError(code, "No", { metadata: new Metadata({ [name]: marker }) }),
  });
  return {
    [`header ${name} of a reply`]: { ...inside("replyMetadata"), passesAs },
    [`trailer ${name} of a reply`]: { ...inside("trailers"), passesAs },
    [`header ${name} of an answer`]: { ...inside("replyMetadata", "not_found"), passesAs },
    [`trailer ${name} of an answer`]: { ...ofError("not_found"), passesAs },
    [`header ${name} of a fault`]: { ...inside("replyMetadata", "internal"), passesAs, needsStream: true },
    [`trailer ${name} of a fault`]: ofError("internal"),
  };
}

const handlerKinds: Record<string, HandlerKind> = {
  "declared field of a reply": { send: (text) => ({ text }), passesAs: declaredFields },
  "undeclared field of a reply": { send: (secret) => ({ secret }), isCarriedBy: allowsTwoContracts },

  "declared field of a declared error": { send: (text) => declared("soldOut", { text }), passesAs: declaredFields },
  "undeclared field of a declared error": {
    send: (secret) => declared("soldOut", { secret }),
    isCarriedBy: allowsTwoContracts,
  },
  "data of an error that only the backend declares": {
    send: (text) => declared("fraud", { text, secret: text }),
    isCarriedBy: allowsTwoContracts,
  },

  "text of not_found": { send: (marker) => new RpcError("not_found", marker), passesAs: answerText },
  "text of a declared error": {
    send: (marker) => declared("soldOut", {}, marker),
    passesAs: answerText,
    isCarriedBy: hasDeclaredText,
  },
  "text of an error that only the backend declares": {
    send: (marker) => declared("fraud", {}, marker),
    passesAs: answerText,
    // Triple sends it as a Java exception without a code, which is a fault to a gateway that does not declare it.
    isCarriedBy: (route) => hasDeclaredText(route) && allowsTwoContracts(route) && route.name !== "Triple",
  },
  "text of a plain Java exception": {
    send: (marker) => declared("plainFailure", {}, marker),
    isCarriedBy: hasDeclaredText,
  },
  "text of an SQLException": { send: (marker) => declared("sqlFailure", {}, marker), isCarriedBy: hasDeclaredText },
  ...Object.fromEntries(
    faultCodes.map((code): [string, HandlerKind] => [
      `text of ${code}`,
      { send: (marker) => new RpcError(code, marker) },
    ]),
  ),
  // A Pipit backend keeps these two to itself. The tests with a real Dubbo provider send Java's causes.
  "text of a bug": { send: (marker) => new Error(marker), isCarriedBy: () => false },
  "cause of an answer": {
    send: (marker) => new RpcError("not_found", "No", { cause: new Error(marker) }),
    isCarriedBy: () => false,
  },

  "custom detail of an answer": { send: (marker) => withDetail("not_found", "leaks.Hint", marker) },
  "standard detail of an answer": {
    send: (marker) => withDetail("not_found", "google.rpc.ErrorInfo", marker),
    passesAs: "standard details of a refusal, `google.rpc.*`",
  },
  "DebugInfo of an answer": { send: (marker) => withDetail("not_found", "google.rpc.DebugInfo", marker) },
  "detail of a fault": { send: (marker) => withDetail("internal", "leaks.Hint", marker) },

  ...metadataKinds(listedName, listedMetadata),
  ...metadataKinds("x-upstream"),
  ...metadataKinds("x-trace-bin"),
};

/** A page with the marker in its body, in a cookie, and in a header and a trailer that the gateway lists. */
function page(status: number, type: string, bodyOf: (marker: string) => string): PageKind {
  return {
    page(marker) {
      const marked = ["set-cookie", "location", listedName, `trailer-${listedName}`].map((name) => [name, marker]);
      return { status, headers: { "content-type": type, ...Object.fromEntries(marked) }, body: bodyOf(marker) };
    },
  };
}

const pageKinds: Record<string, PageKind> = {
  "JSON page with a Connect code": {
    ...page(401, "application/json", (message) => JSON.stringify({ code: "unauthenticated", message })),
    passesAs: "JSON error page with the Connect `code` of a refusal",
    isCarriedBy: ({ scheme, client }) => scheme === "http://" || client === "fetch",
  },
};
for (const status of [200, 302, 401, 403, 429, 500, 503]) {
  pageKinds[`HTML page ${status}`] = page(status, "text/html", (marker) => `<p>${marker}</p>`);
  pageKinds[`text page ${status}`] = page(status, "text/plain", (marker) => marker);
  // With status 200, JSON is a reply.
  if (status === 200) continue;
  pageKinds[`JSON page ${status}`] = page(status, "application/json", (message) =>
    JSON.stringify({ code: status, message }),
  );
}

/** The table, by who sends each kind. */
export const kinds: {
  readonly handler: Readonly<Record<string, HandlerKind>>;
  readonly proxy: Readonly<Record<string, PageKind>>;
} = { handler: handlerKinds, proxy: pageKinds };
