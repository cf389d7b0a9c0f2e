import { CodecError, Writer } from "@pipit/codec";
import { type ErrorDetail, type Metadata, RpcError } from "@pipit/core";
import { detailsOf } from "@pipit/connection/internal";
import { errorNameField, listBytesOf } from "../calls/call-fields.ts";
import type { MethodFormat } from "../formats/formats.ts";
import { cutMessage, maxTextBytes, statusToFields } from "../rules/status.ts";
import { encodeStatusDetails, receivedStatus, typeOf } from "../rules/status-details.ts";
import { shortenedValidationStatus } from "./validation-status.ts";

/** Encoded details up to this size, in bytes, are sent whatever the client's limit. */
const smallDetailsBytes = 3000;

/** Room for the status code, the names of the status fields, and the headers of a trailers-only response. */
const fixedBytes = 512;

/**
 * The trailers of a failed call: its status, then `others`. Details that exceed the client's header list limit are
 * left out, since the client would lose the whole status or close the connection. The message then says so.
 *
 * @throws RpcError if the data of a declared error does not encode
 */
export function errorTrailers(
  error: RpcError,
  format: MethodFormat,
  trailers: Metadata | undefined,
  others: readonly string[],
  maxListBytes: number,
): string[] {
  const { code, message } = error;
  const room = maxListBytes - fixedBytes - listBytesOf(others);
  const isForwarded = error.serverMessage === message;
  // Handlers that were written for grpc-js encode the status themselves.
  const given = trailers?.get("grpc-status-details-bin");
  const received = isForwarded && error.details !== undefined ? receivedStatus.get(error.details) : undefined;
  const details = received ?? encodeDetails(error, format) ?? (typeof given === "string" ? undefined : given);
  const shortened = shortenedValidationStatus(error, details, others);
  if (shortened !== undefined) return [...shortened, ...others];
  const left = room - Math.ceil(((details?.length ?? 0) * 4) / 3);
  if (details === undefined || details.length <= smallDetailsBytes || left >= maxTextBytes) {
    return [...statusToFields(code, message, details, Math.max(maxTextBytes, isForwarded ? left : 0)), ...others];
  }
  const note = ` (error details of ${details.length} bytes exceed the client's metadata limit)`;
  const status = statusToFields(code, cutMessage(message, maxTextBytes - 128) + note, undefined);
  if (error.error !== undefined) status.push(errorNameField, encodeURIComponent(error.error));
  return [...status, ...others];
}

/** Encodes the declared error and the other details as a `google.rpc.Status`; undefined if there are none. */
function encodeDetails(failure: RpcError, format: MethodFormat): Uint8Array | undefined {
  const all = allDetails(failure, format);
  return all.length === 0 ? undefined : encodeStatusDetails(failure.code, cutMessage(failure.message), all);
}

/** An error's details, including its declared data. @throws RpcError `internal` if the data does not encode */
export function allDetails(failure: RpcError, format: MethodFormat): ErrorDetail[] {
  const { error, data } = failure;
  const declared = error === undefined ? undefined : format.errors.get(error);
  const all = detailsOf(failure);
  if (declared !== undefined) {
    const writer = new Writer(256);
    try {
      declared.format.encodeTo(writer, data);
    } catch (thrown) {
      if (!(thrown instanceof CodecError)) throw thrown;
      throw new RpcError("internal", thrown.message, { cause: thrown });
    }
    // Clients take the first detail of the declared type, so the data replaces that one.
    const at = all.findIndex((detail) => typeOf(detail) === declared.type);
    const detail = { typeUrl: `type.googleapis.com/${declared.type}`, value: writer.take() };
    if (at < 0) all.unshift(detail);
    else all[at] = detail;
  }
  return all;
}
