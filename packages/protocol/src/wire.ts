/// <reference types="node" preserve="true" />
/*
 * For packages that implement another wire protocol: what every connection needs. This sub-path may change in any release.
 */
export { requireSync, type Validation } from "@pipit/codec/internal";
export { FloodGuard } from "./session/guards/flood-guard.ts";
export { BytePool, HeldBytes } from "./session/guards/held-bytes.ts";
export { Keepalive, type Watched } from "./session/connection/keepalive.ts";
export { type Guarded, PartialGuard } from "./session/connection/partial-guard.ts";
export { ProtocolFault } from "./session/frames/protocol-fault.ts";
export { isTraceparent } from "./session/frames/traceparent.ts";
export { SlabPool, slabBytes } from "./session/output/slab-pool.ts";
export { linger, lingerMs } from "./transport/linger.ts";
export { lostConnection } from "./transport/lost-connection.ts";
export { openStream } from "./transport/open-stream.ts";
export { SlowReader } from "./transport/slow-reader.ts";
export { probeStatus } from "./transport/stranger.ts";
export {
  decodeReply,
  decodeWhole,
  encodeWhole,
  type MessageFormat,
  rawMessages,
  roundTrip,
  setReader,
} from "./transport/whole-messages.ts";
