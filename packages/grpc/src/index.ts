export { grpc, type GrpcOptions, type ProtoSource } from "./grpc.ts";
