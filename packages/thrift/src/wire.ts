/*
 * For packages that bring their own byte streams or their own encoding of structs. This sub-path may change in any release.
 */
export { createThriftTransport, type ThriftTransportOptions } from "./transport/create-thrift-transport.ts";
export type { Formats, MethodFormat } from "./transport/formats.ts";
export { IdlFormats } from "./transport/idl-formats.ts";
export { type StructCodec } from "./codec/struct-codec.ts";
export type { Protocol } from "./protocol/protocol.ts";
