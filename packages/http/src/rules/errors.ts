import { chargeMemory, fromBase64, toUnpaddedBase64 } from "@pipit/codec/internal";
import { parseJson as parseJsonText } from "@pipit/formats/internal";
import { type Code, type ErrorDetail, RpcError } from "@pipit/core";
import { parseWithinLimit } from "@pipit/core/internal";
import { codeFromName, codeToName } from "./codes.ts";

/* Errors as JSON: https://connectrpc.com/docs/protocol#error-end-stream */

/** The code, message and details of a failed call. */
export interface ConnectStatus {
  readonly code: Code;
  readonly message: string;
  /** `debug` is a readable copy of `value`, which clients must not rely on. It is sent, but never read. */
  readonly details: readonly (ErrorDetail & { readonly debug?: unknown })[];
}

/** The content of the last envelope of a response stream. */
export interface EndStream {
  /** Undefined if the call succeeded. */
  readonly error: ConnectStatus | undefined;
  /** The trailers, as alternating lower-case names and values. */
  readonly fields: readonly string[];
}

/** Connect sends only the type name of a detail. Clients add this prefix to get a type URL. */
export const typeUrlPrefix = "type.googleapis.com/";

/** Maximum number of details that are read from one error. */
const maxDetails = 1024;

/** The machine words that an entry of binary metadata takes. */
const metadataEntryWords = 32;

/** The type of the detail that carries a declared error in the contract's JSON. Its value is the data as JSON text. */
export function declaredErrorType(name: string): string {
  return `pipit.error.${encodeURIComponent(name)}`;
}

/** Converts a status to Connect's error object. */
export function errorToJson({ code, message, details }: ConnectStatus): object {
  const list = details.map(({ typeUrl, value, debug }) => ({
    type: typeUrl.slice(typeUrl.lastIndexOf("/") + 1),
    // Pipit's addition, so that a gateway keeps an unusual prefix.
    typeUrl: typeUrl.includes("/") && !typeUrl.startsWith(typeUrlPrefix) ? typeUrl : undefined,
    value: toUnpaddedBase64(value),
    debug,
  }));
  return { code: codeToName(code), message: message || undefined, details: list.length > 0 ? list : undefined };
}

/**
 * Reads Connect's error object. Never throws: malformed parts are left out.
 *
 * @param fallback the code if `json` has no valid one: that of the HTTP status, or `unknown` in a stream
 */
export function errorFromJson(json: unknown, fallback: Code): ConnectStatus {
  const { code, message, details } = membersOf(json);
  return {
    code: codeFromName(code) ?? fallback,
    message: typeof message === "string" ? message : "",
    details: (Array.isArray(details) ? details.slice(0, maxDetails) : []).flatMap((detail) => {
      const { type, typeUrl: url, value: text } = membersOf(detail);
      const value = typeof text === "string" ? fromBase64(text) : undefined;
      if (typeof type !== "string" || value === undefined) return [];
      return [{ typeUrl: typeof url === "string" ? url : typeUrlPrefix + type, value }];
    }),
  };
}

/** Converts the outcome of a stream to the object in its last envelope. */
export function endStreamToJson({ error, fields }: EndStream): object {
  const metadata = Object.create(null) as Record<string, string[]>;
  for (let i = 0; i < fields.length; i += 2) (metadata[fields[i] as string] ??= []).push(fields[i + 1] as string);
  return { error: error && errorToJson(error), metadata: fields.length > 0 ? metadata : undefined };
}

/**
 * Parses the last envelope of a stream, or a heartbeat with metadata. Malformed parts are left out.
 *
 * @throws RpcError if it is not a JSON object, or exceeds the limit on the decoded size
 */
export function parseEndStream(bytes: Uint8Array): EndStream {
  const json = parseJson(bytes);
  if (json === undefined) throw new RpcError("internal", "An envelope of the response is not a JSON object");
  const { error = null, metadata } = membersOf(json);
  const fields = parseWithinLimit({ parse: fieldsFromJson }, membersOf(metadata), "Reply");
  return { error: error === null ? undefined : errorFromJson(error, "unknown"), fields };
}

function fieldsFromJson(metadata: Readonly<Record<string, unknown>>): string[] {
  const fields: string[] = [];
  for (const name of Object.keys(metadata)) {
    for (const value of [metadata[name]].flat()) {
      if (typeof value !== "string") continue;
      // Each comma may start another entry of the metadata.
      chargeMemory((metadataEntryWords + name.length) * (value.replace(/[^,]/g, "").length + 1));
      fields.push(name.toLowerCase(), value);
    }
  }
  return fields;
}

/** Parses a JSON object; undefined for anything else. @throws RpcError above the limit on the decoded size */
export function parseJson(bytes: Uint8Array): object | undefined {
  try {
    const json = parseWithinLimit({ parse: parseJsonText }, new TextDecoder().decode(bytes), "Reply");
    return typeof json === "object" && json !== null ? json : undefined;
  } catch (error) {
    if ((error as RpcError).code === "resource_exhausted") throw error;
    return undefined;
  }
}

function membersOf(json: unknown): Readonly<Record<string, unknown>> {
  return typeof json === "object" && json !== null && !Array.isArray(json) ? (json as Record<string, unknown>) : {};
}
