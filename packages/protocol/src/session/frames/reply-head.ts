import { Reader, type Writer } from "@pipit/codec";
import type { Metadata } from "@pipit/core";
import { readMetadata } from "./bytes.ts";
import { endFields, fieldNumber, readFields, writeField, writeNumberField } from "./fields.ts";
import { ReplyField } from "./wire.ts";

/** The fields in the head of a reply. */
export interface ReplyHead {
  readonly trailers: Metadata | undefined;
  /** How many of the retries lent to the server it has used. */
  readonly retriesUsed: number;
}

/** Writes the fields of a reply's head. */
export function writeReplyFields(writer: Writer, trailers: Uint8Array | undefined, retriesUsed: number): void {
  if (trailers !== undefined) writeField(writer, ReplyField.trailers, trailers);
  if (retriesUsed > 0) writeNumberField(writer, ReplyField.retriesUsed, retriesUsed);
  endFields(writer);
}

/** Reads what {@link writeReplyFields} wrote. @throws ProtocolFault */
export function readReplyFields(reader: Reader): ReplyHead {
  let trailers: Metadata | undefined;
  let retriesUsed = 0;
  readFields(reader, (id, value) => {
    if (id === ReplyField.trailers) trailers = readMetadata(new Reader(value));
    if (id === ReplyField.retriesUsed) retriesUsed = fieldNumber(value);
  });
  return { trailers, retriesUsed };
}
