import type { Reader } from "@pipit/codec";
import type { HeldBytes } from "@pipit/connection/unstable";
import type { Http2Session } from "../http2/http2-session.ts";
import type { Pack, Unpack } from "../rules/compression.ts";

/** What the calls of a connection share to receive messages. */
export interface MessageShare {
  readonly session: Http2Session;
  readonly maxMessageBytes: number;
  /** Longest that a window can hold for sure, since credit is given back in halves. */
  readonly halfWindowBytes: number;
  /** Unfinished messages of the connection. */
  readonly held: HeldBytes;
  readonly maxHeldBytes: number;
  readonly unpack: Unpack;
  readonly pack: Pack;
  /** Set to each message in turn: they are decoded one after the other. */
  readonly reader: Reader;
}
