export { grpc, grpcClient, type GrpcOptions, type ProtoSource } from "./grpc.ts";
export { loadProto, type LoadProtoOptions } from "./load-proto.ts";
