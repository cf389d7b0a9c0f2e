/** The two ways in which grpc-js runs: as in its guide, or tuned. */
import type { ChannelOptions, loadPackageDefinition, MethodDefinition, ServiceDefinition } from "@grpc/grpc-js";
import type { Type } from "protobufjs";
import { job } from "./program.ts";

/** The options of a server. */
export const serverOptions: ChannelOptions = job.tuned ? { "grpc.enable_channelz": 0 } : {};

/** The options of a client. Only clients can change their window. */
export const clientOptions: ChannelOptions = {
  ...(job.tuned && { "grpc.enable_channelz": 0, "grpc.enable_retries": 0, "grpc-node.flow_control_window": 4 << 20 }),
  // Without this option, grpc-js sends an IP address as the TLS server name, which RFC 6066 forbids.
  ...(job.tls && { "grpc.ssl_target_name_override": "localhost" }),
};

/** Returns the argument of `loadPackageDefinition`. */
export async function loadDefinitions(): Promise<Parameters<typeof loadPackageDefinition>[0]> {
  if (job.tuned) return { "bench.Bench": await tunedService("Bench") };
  const { loadSync } = await import("@grpc/proto-loader");
  return loadSync(job.proto, { longs: Number, enums: String, defaults: true, oneofs: true });
}

/** Calls the encoders that protobufjs generates, with one writer. proto-loader also converts each message from or to a plain object. */
export async function tunedService(name: string): Promise<ServiceDefinition> {
  const { default: protobuf } = await import("protobufjs");
  const writer = protobuf.Writer.create();
  const service: Record<string, MethodDefinition<object, object>> = {};
  for (const method of protobuf.loadSync(job.proto).lookupService(name).methodsArray) {
    method.resolve();
    const [request, response] = [method.resolvedRequestType, method.resolvedResponseType] as [Type, Type];
    service[method.name] = {
      path: `/bench.${name}/${method.name}`,
      originalName: method.name.replace(/^./, (letter) => letter.toLowerCase()),
      requestStream: method.requestStream === true,
      responseStream: method.responseStream === true,
      requestSerialize: (value) => request.encode(value, writer.reset()).finish() as Buffer,
      requestDeserialize: (bytes) => request.decode(bytes),
      // The server copies a reply at once, so it can have a view of the writer's buffer.
      responseSerialize: (value) => response.encode(value, writer.reset()).finish(true) as Buffer,
      responseDeserialize: (bytes) => response.decode(bytes),
    };
  }
  return service;
}
