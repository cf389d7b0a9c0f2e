import { Reader } from "../bytes/reader.ts";
import { hasOwnDecoder } from "./codec.ts";
import type { Decoder } from "./types.ts";
import { copyBytes } from "./values.ts";

type MaybeChecked = Decoder<unknown> & { readonly "~checks"?: { readonly codec: Decoder<unknown> } };

/**
 * Returns the reader to decode a message with, if the bytes of `reader` will be overwritten. Pipit's codecs copy what
 * they return. A user's own codec may return a view, so it gets a copy of the message.
 */
export function readerFor(codec: MaybeChecked, reader: Reader): Reader {
  const isOwn = hasOwnDecoder(codec["~checks"]?.codec ?? codec);
  return isOwn ? reader : new Reader(copyBytes(reader.bytes, reader.pos, reader.end - reader.pos));
}
