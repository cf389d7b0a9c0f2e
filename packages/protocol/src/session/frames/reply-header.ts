import { Reader, type Writer } from "@pipit/codec";
import type { Metadata } from "@pipit/core";
import { readMetadata } from "./metadata-pairs.ts";
import { endFields, fieldLimit, fieldNumber, readFields, writeField, writeNumberField } from "./fields.ts";
import { ReplyField } from "./constants.ts";

/** The optional fields in a reply's header. */
export interface ReplyHeader {
  readonly trailers: Metadata | undefined;
  /** The part of the call's retry budget that the server has used. */
  readonly retriesUsed: number;
}

/** Writes the optional fields of a reply's header. */
export function writeReplyFields(writer: Writer, trailers: Uint8Array | undefined, retriesUsed: number): void {
  if (trailers !== undefined) writeField(writer, ReplyField.trailers, trailers);
  if (retriesUsed > 0) writeNumberField(writer, ReplyField.retriesUsed, retriesUsed);
  endFields(writer);
}

/** Reads the fields written by {@link writeReplyFields}. @throws ProtocolFault */
export function readReplyFields(reader: Reader, maxMetadataBytes?: number): ReplyHeader {
  let trailers: Metadata | undefined;
  let retriesUsed = 0;
  const take = (id: number, value: Uint8Array): void => {
    if (id === ReplyField.trailers) trailers = readMetadata(new Reader(value), maxMetadataBytes);
    if (id === ReplyField.retriesUsed) retriesUsed = fieldNumber(value);
  };
  readFields(reader, take, fieldLimit(maxMetadataBytes));
  return { trailers, retriesUsed };
}
