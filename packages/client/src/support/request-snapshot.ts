import { encodeMessage, type Method } from "@pipit/core";
import { orEmptyStruct } from "@pipit/core/internal";

/** Encodes a request, for comparing two attempts. Returns undefined for an invalid request, which the call itself rejects. */
export function requestSnapshot(method: Method, request: unknown): Uint8Array | undefined {
  try {
    return encodeMessage(method, "request", orEmptyStruct(request, method.request));
  } catch {
    return undefined;
  }
}
