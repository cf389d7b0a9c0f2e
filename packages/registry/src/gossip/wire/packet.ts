/** What the handlers of a packet's messages know about its arrival. */
export interface Packet {
  /** The sender's `host:port`, or the key of an inbound connection, such as "#7". */
  readonly from: string;
  /** Identifies the sending process in an encrypted cluster. Replies are encrypted for it. */
  readonly salt: Uint8Array | undefined;
  readonly byStream: boolean;
  /** The packet's size. A UDP reply to an unknown sender must not be larger, to prevent amplification attacks. */
  readonly receivedBytes: number;
  readonly nowMs: number;
}
