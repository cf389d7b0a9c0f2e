// The production gateway in Pipit. grpc-js.ts does the same work, and verify.ts checks both.
import { randomUUID } from "node:crypto";
import * as p from "pipit";
import { grpc } from "pipit/grpc";
import { startTelemetry } from "pipit/opentelemetry";
import { Bench, idl, Small } from "../bench.gen.ts";
import { job, readTls } from "../program.ts";
import { userOf } from "../tokens.ts";
import { recordCall, reportReady, requestSchema, startTracing } from "./shared.ts";

startTracing();
startTelemetry();

const tls = readTls();
const backend = p
  .createClient({ target: `127.0.0.1:${job.backend}`, transport: grpc({ tls: { ca: tls.cert } }) })
  .use((request, next) => {
    request.metadata.set("x-request-id", randomUUID());
    return next(request);
  })
  .service(Bench);

const Gateway = p.service(Bench.name, { echo: p.unary(p.checked(Small, requestSchema), Small) }, { idl });
const server = p
  .createServer({ identify: ({ metadata }) => userOf(metadata.text("authorization")) })
  .use(async (request, next) => {
    const startMs = performance.now();
    try {
      return await next(request);
    } finally {
      recordCall(startMs);
    }
  })
  .handle(Gateway, { echo: (request) => backend.echoLater(request) });
reportReady((await server.listen({ transport: grpc({ tls }) })).port);
