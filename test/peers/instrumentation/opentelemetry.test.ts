// Runs in its own process: OpenTelemetry's instrumentation replaces `http.request`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { startTelemetry } from "pipit/opentelemetry";
import { clientsWorkUnder, connect, Echo, load, serve, type Untyped } from "./clients.ts";

const { context, propagation, SpanKind, trace } = load("@opentelemetry/api");
const { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } = load("@opentelemetry/sdk-trace");
const exporter = new InMemorySpanExporter();
trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
context.setGlobalContextManager(new (load("@opentelemetry/context-async-hooks").AsyncLocalStorageContextManager)());
propagation.setGlobalPropagator(new (load("@opentelemetry/core").W3CTraceContextPropagator)());
const instrumentations = [
  new (load("@opentelemetry/instrumentation-http").HttpInstrumentation)(),
  new (load("@opentelemetry/instrumentation-undici").UndiciInstrumentation)(),
];
load("@opentelemetry/instrumentation").registerInstrumentations({ instrumentations });
// The instrumentation patches a module when it is required, as an application's first dependency would do.
for (const name of ["node:http", "node:https"]) load(name);

clientsWorkUnder("OpenTelemetry");

/** The spans that have ended, once those of the last requests have. */
async function finishedSpans(): Promise<Untyped[]> {
  await new Promise(setImmediate);
  return exporter.getFinishedSpans();
}

test("the span of a request names the server, and belongs to its caller's trace, also on a reused socket", async (t) => {
  const { url, calls } = await serve(t);
  const { say } = connect(t, url).service(Echo);
  const traced = (): Promise<string> =>
    trace.getTracer("test").startActiveSpan("caller", async (span: Untyped) => {
      await say({ text: "a" });
      return span.spanContext().traceId;
    });
  await finishedSpans();
  exporter.reset();
  const traceIds = [await traced(), await traced(), ...(await Promise.all([traced(), traced(), traced()]))];
  assert.equal(calls[0]?.peer.address, calls[1]?.peer.address);
  const requests = (await finishedSpans()).filter(({ kind }) => kind === SpanKind.CLIENT);
  assert.deepEqual(new Set(requests.map((span) => span.spanContext().traceId)), new Set(traceIds));
  for (const { attributes } of requests)
    assert.equal(attributes["url.full"] ?? attributes["http.url"], `${url}/Echo/say`);
});

test("with Pipit's own spans, the server's span is a child of the client's", async (t) => {
  t.after(startTelemetry());
  const { url } = await serve(t);
  exporter.reset();
  await connect(t, url).service(Echo).say({ text: "a" });
  const spans = (await finishedSpans()).filter(({ name }) => name.includes("Echo"));
  const [client, server] = [SpanKind.CLIENT, SpanKind.SERVER].map((kind) => spans.find((span) => span.kind === kind));
  assert.equal(server.parentSpanContext.spanId, client.spanContext().spanId);
});
