/*
 * For packages that share gRPC's port or its transport: messages in another format than Protobuf, and other protocols over HTTP/2. This sub-path
 * may change in any release.
 */
export { createGrpcTransport, type GrpcTransportOptions } from "./create-grpc-transport.ts";
export type { FoundMethod, Formats, Lookup, MethodFormat, ServeCall } from "./formats/formats.ts";
export type { MessageFormat } from "@pipit/connection/unstable";
export { loadProtos, type ProtoSource } from "./grpc.ts";
export { ProtoFormats } from "./formats/proto-formats.ts";
export type { OtherRequest, TakeOther } from "./calls/grpc-share.ts";
export type { Pack, Unpack } from "./rules/compression.ts";
export { HeaderBlock } from "./http2/hpack-encoder.ts";
export type { RequestHead, ResponseHead, Trailers } from "./http2/headers.ts";
export type { Http2Stream, StreamHandler } from "./http2/http2-stream.ts";
export type { Http2ServerSession } from "./http2/server-session.ts";
