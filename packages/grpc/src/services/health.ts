import { type Infer, enumeration, string, struct } from "@pipit/codec";
import { parseProto, type Proto, protobuf, type ProtobufCodec } from "@pipit/protobuf";
import { type Context, type Method, RpcError, serverStream, service } from "@pipit/core";
import type { MessageFormat } from "@pipit/connection/unstable";
import type { FoundMethod, Lookup, MethodFormat } from "../formats/formats.ts";

/*
 * `grpc.health.v1.Health`, used by load balancers, Kubernetes and clients. `Check` maps to Pipit's `pipit.Health`.
 * `Watch` sends the current status immediately, and the changed status when the connection drains.
 */

const text = `
syntax = "proto3";
package grpc.health.v1;
message HealthCheckRequest { string service = 1; }
message HealthCheckResponse {
  enum ServingStatus { UNKNOWN = 0; SERVING = 1; NOT_SERVING = 2; SERVICE_UNKNOWN = 3; }
  ServingStatus status = 1;
}
service Health {
  rpc Check(HealthCheckRequest) returns (HealthCheckResponse);
  rpc Watch(HealthCheckRequest) returns (stream HealthCheckResponse);
}`;

const Request = struct({ service: string });
const Response = struct({ status: enumeration(["UNKNOWN", "SERVING", "NOT_SERVING", "SERVICE_UNKNOWN"]) });
type Status = Infer<typeof Response>["status"];

/** The server and connection state from which the gRPC health service's `Watch` method reports the serving status. */
export interface HealthSource {
  hasService(name: string): boolean;
  /** Whether the server accepts calls. */
  isServing(): boolean;
  /** Resolves when the connection drains, or when the signal is aborted. */
  untilDrain(signal: AbortSignal): Promise<void>;
}

interface Messages {
  readonly request: ProtobufCodec<Infer<typeof Request>>;
  readonly response: ProtobufCodec<Infer<typeof Response>>;
  readonly watch: Method;
}

/** The parsed `.proto` file of `grpc.health.v1.Health`, created on first use. */
let proto: Proto | undefined;
let messages: Messages | undefined;

/** The parsed `.proto` file of the health service. */
export function healthProto(): Proto {
  return (proto ??= parseProto(text));
}

/** Whether a server has a health check. */
export function hasHealth(lookup: Lookup): boolean {
  return lookup("pipit.Health", "check") !== undefined;
}

function makeMessages(): Messages {
  const file = healthProto();
  return {
    request: protobuf(Request, file, "grpc.health.v1.HealthCheckRequest"),
    response: protobuf(Response, file, "grpc.health.v1.HealthCheckResponse"),
    // Named like `Check`, so that one rule in an interceptor covers both.
    watch: service("pipit.Health", { check: serverStream(Request, Response) }).methods.check,
  };
}

/** The health method for a request path; undefined for other paths, or if the server has no health check. */
export function findHealth(path: string, lookup: Lookup, source: HealthSource): FoundMethod | undefined {
  const [, rpc] = /^\/grpc\.health\.v1\.Health\/(Check|Watch)$/.exec(path) ?? [];
  const check = rpc === undefined ? undefined : lookup("pipit.Health", "check");
  if (check === undefined) return undefined;
  const { request, response, watch } = (messages ??= makeMessages());
  if (rpc === "Check") return { method: check, format: checkFormat(path) };
  const format = { path, request, response, errors: new Map() } as MethodFormat;
  const handler = (input: unknown, context: Context): unknown =>
    watchHealth(input as Infer<typeof Request>, context, source);
  return { method: watch, format, builtIn: { handler, authorizeAs: check } };
}

/** The format that maps the messages of `pipit.Health` to those of gRPC's `Check`. */
export function checkFormat(path = "/grpc.health.v1.Health/Check"): MethodFormat {
  const { request, response } = (messages ??= makeMessages());
  const requests: MessageFormat = {
    encodeTo: (writer, value) =>
      request.encodeTo(writer, { service: (value as { readonly service?: string }).service ?? "" }),
    decodeFrom(reader) {
      const { service: name } = request.decodeFrom(reader);
      return name === "" ? {} : { service: name }; // empty: the whole server
    },
  };
  const replies: MessageFormat = {
    encodeTo(writer, value) {
      const isServing = (value as { readonly status: string }).status === "serving";
      response.encodeTo(writer, { status: isServing ? "SERVING" : "NOT_SERVING" });
    },
    decodeFrom: (reader) => ({
      status: response.decodeFrom(reader).status === "SERVING" ? "serving" : "draining",
      services: [], // not reported by gRPC's health service
    }),
  };
  return { path, request: requests, response: replies, errors: new Map() };
}

async function* watchHealth(
  { service: name }: Infer<typeof Request>,
  { signal }: Context,
  source: HealthSource,
): AsyncGenerator<Infer<typeof Response>> {
  const current = (): Status => {
    if (name !== "" && !source.hasService(name)) return "SERVICE_UNKNOWN";
    return source.isServing() ? "SERVING" : "NOT_SERVING";
  };
  const first = current();
  yield { status: first };
  await source.untilDrain(signal);
  const last = current();
  if (last !== first) yield { status: last };
  throw new RpcError("unavailable", "The connection is closing");
}
