// The production gateway in grpc-js, with OpenTelemetry's instrumentation for it; see pipit.ts.
import { randomUUID } from "node:crypto";
import { createRequire } from "node:module";
import type * as Grpc from "@grpc/grpc-js";
import { GrpcInstrumentation } from "@opentelemetry/instrumentation-grpc";
import { clientOptions, loadDefinitions, serverOptions } from "../grpc-js-setup.ts";
import { job, readTls } from "../program.ts";
import { userOf } from "../tokens.ts";
import { recordCall, reportReady, requestSchema, startTracing } from "./shared.ts";

startTracing();
new GrpcInstrumentation().enable();
// The instrumentation patches grpc-js when it is required.
const grpc = createRequire(import.meta.url)("@grpc/grpc-js") as typeof Grpc;

const definitions = await loadDefinitions();
const { bench } = grpc.loadPackageDefinition(definitions) as { bench: { Bench: Grpc.ServiceClientConstructor } };

const requestId: Grpc.Interceptor = (options, nextCall) =>
  new grpc.InterceptingCall(nextCall(options), {
    start(metadata, listener, next) {
      metadata.set("x-request-id", randomUUID());
      next(metadata, listener);
    },
  });

const authenticateAndTime: Grpc.ServerInterceptor = (_, call) => {
  const startMs = performance.now();
  return new grpc.ServerInterceptingCall(call, {
    start: (listen) =>
      listen({
        onReceiveMetadata(metadata, next) {
          if (userOf(metadata.get("authorization")[0]?.toString())) next(metadata);
          else call.sendStatus({ code: grpc.status.UNAUTHENTICATED, details: "Invalid token" });
        },
      }),
    sendStatus(status, next) {
      recordCall(startMs);
      next(status);
    },
  });
};

const { cert, key } = readTls();
const backend = new bench.Bench(`127.0.0.1:${job.backend}`, grpc.credentials.createSsl(cert), {
  ...clientOptions,
  interceptors: [requestId],
});
const echoLater = (backend["echoLater"] as (...args: unknown[]) => void).bind(backend);

const echo: Grpc.handleUnaryCall<unknown, unknown> = (call, reply) => {
  // The result is not sent on: Zod would copy the defaults that protobufjs keeps in a prototype, and so set both cases of a oneof.
  const { error } = requestSchema.safeParse(call.request);
  if (error) return reply({ code: grpc.status.INVALID_ARGUMENT, details: error.message });
  // `parent` propagates the deadline and cancellation, as Pipit does by default.
  echoLater(call.request, new grpc.Metadata(), { parent: call }, reply);
};

const server = new grpc.Server({ ...serverOptions, interceptors: [authenticateAndTime] });
server.addService(bench.Bench.service, { echo });
const credentials = grpc.ServerCredentials.createSsl(null, [{ cert_chain: cert, private_key: key }]);
server.bindAsync("127.0.0.1:0", credentials, (_, port) => reportReady(port));
