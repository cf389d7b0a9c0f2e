// For `@pipit/dubbo`, whose Triple protocol is gRPC with other message formats. Any release may change these exports.
export { createGrpcTransport } from "./create-grpc-transport.ts";
export type { Formats, FoundMethod, ListServices, Lookup, MethodFormat, ServeCall } from "./formats/formats.ts";
export { ProtoFormats } from "./proto-formats.ts";
export { loadProtos, type ProtoSource, streamsOf } from "./grpc.ts";
