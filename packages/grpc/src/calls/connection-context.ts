import type { Reader } from "@pipit/codec";
import type { HeldBytes } from "@pipit/connection/unstable";
import type { Http2Session } from "../http2/http2-session.ts";
import type { Compress, Decompress } from "../rules/compression.ts";

/** The state that the calls of one connection share for sending and receiving messages. */
export interface ConnectionContext {
  readonly session: Http2Session;
  readonly maxMessageBytes: number;
  /** Half the stream's flow-control window, in bytes. Larger messages get WINDOW_UPDATEs while still incomplete. */
  readonly halfWindowBytes: number;
  /** Counts the bytes of the connection's partly received messages. */
  readonly held: HeldBytes;
  readonly maxHeldBytes: number;
  readonly decompress: Decompress;
  readonly compress: Compress;
  /** The reusable byte reader for decoding messages. One suffices, since messages are decoded one at a time. */
  readonly reader: Reader;
}
