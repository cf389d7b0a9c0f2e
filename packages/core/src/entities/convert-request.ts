// Tested in test/integration/validation/entity-requests.test.ts.
import { CodecError } from "@pipit/codec";
import { type Outline, toCodecError } from "@pipit/codec/internal";
import type { Method } from "../contract/contract.ts";
import { RpcError } from "../errors/rpc-error.ts";
import { type Conversion, entityConverter, type MessageConverter, outlineConverter } from "./convert-entities.ts";
import { EntityError } from "./entity-error.ts";
import { dataOf } from "./to-json.ts";

/**
 * Returns a function that applies `toJSON` in a request, if its method has a codec. Other requests are left to their
 * transport: CBOR and JSON call `toJSON` themselves, and the formats of IDLs use {@link idlRequestConverter}.
 *
 * @returns a function that throws `RpcError` with `invalid_argument`
 */
export function requestConverter(toData: Conversion["dataOf"]): (method: Method, request: unknown) => unknown {
  const converters = new WeakMap<Method, MessageConverter>();
  return (method, request) => {
    let convert = converters.get(method);
    if (convert === undefined) {
      // An untyped method, too, is left to its transport.
      convert = entityConverter(method.request ?? {}, { dataOf: toData, isRequest: true });
      converters.set(method, convert);
    }
    try {
      return convert(request);
    } catch (error) {
      const cause = codecErrorOf(error);
      throw new RpcError("invalid_argument", cause.message, { cause, handled: "no" });
    }
  };
}

/**
 * Returns a function that applies `toJSON` in a request without a codec, before an IDL's encoder reads it.
 *
 * @param outline what the IDL declares of the request. Default: nothing, so all own fields are read
 * @returns a function that throws `CodecError`
 */
export function idlRequestConverter(outline: Outline = {}): MessageConverter {
  const convert = outlineConverter(outline, { dataOf, isRequest: true });
  return (request) => {
    try {
      return convert(request);
    } catch (error) {
      throw codecErrorOf(error);
    }
  };
}

function codecErrorOf(error: unknown): CodecError {
  return error instanceof EntityError ? new CodecError("type", error.message) : toCodecError(error);
}
