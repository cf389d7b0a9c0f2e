// `#protobuf` without the `pipit-json-server` export condition.
export { loadProtos, ProtoFormats } from "@pipit/grpc/internal";
export { jsonTranscoder } from "@pipit/protobuf/internal";

/** Throws a TypeError that names the option in a bundle that omits Protobuf. This bundle has it. */
export function assertProtobufFor(_option: string): void {}
