import { CodecError, Reader, Writer } from "@pipit/codec";
import { RpcError } from "@pipit/core";
import { decodeMessage, messageOf, type MethodTypes, untraced } from "@pipit/core/internal";
import type { ClientBinding } from "./client-bindings.ts";
import { maxErrorDataBytes, type ReadFailure } from "../frames/failure-frame.ts";

/*
 * A method's declared errors carry typed data. If the data are too long or cannot be decoded, the error arrives with
 * its name, and reading its `data` throws.
 */

/**
 * The encoded data of a declared error; undefined if the method does not declare it, if they are too long, or if they
 * were lost on their way to this gateway.
 *
 * @throws RpcError `internal` if the data cannot be encoded
 */
export function encodeErrorData(error: RpcError, types: MethodTypes): Uint8Array | undefined {
  const type = error.error === undefined ? undefined : types.errors.get(error.error);
  if (type === undefined || error.dataLoss !== undefined) return undefined;
  const writer = new Writer(256);
  try {
    type.codec.encodeTo(writer, error.data);
  } catch (thrown) {
    if (!(thrown instanceof CodecError)) throw thrown;
    throw new RpcError("internal", thrown.message, { cause: thrown });
  }
  return writer.pos <= maxErrorDataBytes ? writer.take() : undefined;
}

/** Converts an error frame to an `RpcError`, decoding the data of a contract's error. @throws ProtocolFault */
export function errorOf(
  failure: ReadFailure,
  binding: Pick<ClientBinding, "errors" | "types">,
  handled: RpcError["handled"],
): RpcError {
  const { code, message, errorName, errorData, details, trailers, retryAfterMs, raisedBy } = failure;
  const options = { metadata: trailers, details, serverMessage: message, handled, retryAfterMs, raisedBy };
  const decoder = errorName === undefined ? undefined : binding.errors.get(errorName);
  const type = errorName === undefined ? undefined : binding.types.errors.get(errorName);
  if (decoder === undefined || type === undefined) return untraced(() => new RpcError(code, message, options));
  const named = { ...options, error: errorName };
  if (errorData === undefined) {
    const dataLoss = `was not sent: it exceeds ${maxErrorDataBytes} bytes, or a server's contract differs`;
    return new RpcError(code, message, { ...named, dataLoss });
  }
  try {
    const data = decodeMessage(decoder, type, new Reader(errorData), "internal", `Error "${errorName}"`);
    return new RpcError(code, message, { ...named, data });
  } catch (error) {
    return new RpcError(code, message, { ...named, cause: error, dataLoss: `is invalid: ${messageOf(error)}` });
  }
}
