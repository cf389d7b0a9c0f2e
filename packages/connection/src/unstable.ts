// Building blocks for protocol authors. This entry point is outside semver: any release may change it.
export { FloodGuard } from "./limits/flood-guard.ts";
export { BytePool, HeldBytes } from "./limits/held-bytes.ts";
export { Keepalive, type Watched } from "./liveness/keepalive.ts";
export { type Guarded, PartialGuard } from "./liveness/stall-detector.ts";
export { ProtocolFault } from "./limits/protocol-fault.ts";
export { isTraceparent, traceparentAt, traceparentBytes } from "./messages/traceparent.ts";
export { SlabPool, slabBytes } from "./output/slab-pool.ts";
export { linger, lingerMs, unreadTimeoutMs } from "./liveness/linger.ts";
export { lostConnection } from "./lost-connection.ts";
export { openStream } from "./open-stream.ts";
export { SlowReader } from "./liveness/close-timer.ts";
export { httpAnswer, probeStatus, recognise, tlsAlert } from "./port/foreign-protocols.ts";
export {
  decodeReply,
  decodeWhole,
  encodeWhole,
  type MessageFormat,
  rawMessages,
  roundTrip,
  setReader,
} from "./messages/message-format.ts";
export { CallRing, type Numbered } from "./calls/call-table.ts";
