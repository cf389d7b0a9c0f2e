/**
 * The peer broke the wire protocol: the peer is told so, and the connection is closed. Callers get an `RpcError`. Mistakes of our own side
 * are `TypeError`s.
 */
export class ProtocolFault extends Error {
  override readonly name = "ProtocolFault";
}
