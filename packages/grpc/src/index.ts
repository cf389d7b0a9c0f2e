export { grpc, grpcClient, type GrpcOptions, type ProtoSource } from "./grpc.ts";
