/**
 * A protocol violation by the peer. The peer is notified, the connection is closed, and callers get an `RpcError`.
 * Local programming errors are `TypeError`s instead.
 */
export class ProtocolFault extends Error {
  override readonly name = "ProtocolFault";
}
