// OpenTelemetry's OTLP exporter sends to a server that has only what `pipit generate` writes.
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { join } from "node:path";
import { test } from "node:test";
import { createServer } from "pipit";
import { grpc } from "pipit/grpc";
import { generated } from "../../test/idl/generated.ts";
import { modulesFolder } from "../modules-folder.ts";

const load = createRequire(`${process.env["INSTRUMENTED"]}/`);
const file = `${process.env["OTLP_PROTOS"]}/opentelemetry/proto/collector/trace/v1/trace_service.proto`;
const { TraceService } = await generated<"TraceService">(join(modulesFolder(), "otlp.ts"), file);

test("a span arrives with its nanoseconds, 64-bit attributes, and the fields of a newer version", async (t) => {
  const { OTLPTraceExporter } = load("@opentelemetry/exporter-trace-otlp-grpc");
  const { SimpleSpanProcessor, TracerProvider } = load("@opentelemetry/sdk-trace");
  const spans: { name: string; kind: string; startTimeUnixNano: bigint; attributes: []; $unknown?: Uint8Array }[] = [];
  const server = createServer().handle(TraceService, {
    export(request: { resourceSpans: { scopeSpans: { spans: typeof spans }[] }[] }) {
      spans.push(...request.resourceSpans.flatMap(({ scopeSpans }) => scopeSpans.flatMap((scope) => scope.spans)));
      return {};
    },
  });
  t.after(() => server.close());
  const { port } = await server.listen({ host: "127.0.0.1", transport: grpc() });
  const exporter = new OTLPTraceExporter({ url: `http://127.0.0.1:${port}`, timeoutMillis: 60_000 });
  const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
  const options = { kind: 1, startTime: [1_700_000_000, 123_456_789], attributes: { big: 2 ** 60 } };
  provider.getTracer("test").startSpan("checkout", options).end();
  await provider.forceFlush();
  await provider.shutdown();
  const [span] = spans;
  assert.deepEqual(
    [span?.name, span?.kind, span?.startTimeUnixNano],
    ["checkout", "server", 1_700_000_000_123_456_789n],
  );
  assert.deepEqual(span?.attributes, [{ key: "big", value: { value: { type: "intValue", value: 2n ** 60n } } }]);
  // The exporter sends `fixed32 flags = 16`, which these files do not have yet.
  assert.deepEqual(span?.$unknown?.subarray(0, 2), Uint8Array.of(0x85, 0x01));
});
