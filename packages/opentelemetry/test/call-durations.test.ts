// Runs in its own process: it sets global providers.
import assert from "node:assert/strict";
import { test } from "node:test";
import { context, metrics, ROOT_CONTEXT, type SpanContext, trace } from "@opentelemetry/api";
import { type CollectionResult, MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { AlwaysOnSampler, ParentBasedSampler, type Sampler } from "@opentelemetry/sdk-trace";
import { createClient, createServer, RpcError, service, string, unary } from "pipit";
import { callDurations, startTelemetry } from "@pipit/opentelemetry";
import { Durations } from "../src/call-durations.ts";
import { durationBounds, namesOf } from "../src/conventions.ts";
import { LazyInstruments } from "../src/instruments.ts";
import { startTracing } from "../../../tooling/tracing.ts";

class Reader extends MetricReader {
  protected override onShutdown(): Promise<void> {
    return Promise.resolve();
  }
  protected override onForceFlush(): Promise<void> {
    return Promise.resolve();
  }
}

/** Histograms by the name of their metric, each with its attributes. */
function histogramsOf({ resourceMetrics }: CollectionResult): Record<string, (readonly [object, unknown])[]> {
  const all = resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
  return Object.fromEntries(
    all.map((metric) => [
      metric.descriptor.name,
      metric.dataPoints.map(({ attributes, value }) => [attributes, value] as const),
    ]),
  );
}

test("durations are counted as the SDK's histograms count them", async () => {
  const durations = new Durations(false);
  const reader = new Reader({ metricProducers: [durations] });
  const advice = { explicitBucketBoundaries: [...durationBounds] };
  const theirs = new MeterProvider({ readers: [reader] }).getMeter("theirs").createHistogram("theirs", { advice });
  const all = [...durationBounds, 0, 0.00001, 0.0031, 0.2, 59.9, 61, 1000].map((seconds, index) => ({
    seconds,
    attributes: { method: index % 2 === 0 ? "a" : "b" },
  }));
  for (const { seconds, attributes } of all) {
    durations.record("client", seconds, attributes);
    theirs.record(seconds, attributes);
  }
  const seen = histogramsOf(await reader.collect());
  assert.deepEqual(seen["rpc.client.call.duration"], seen["theirs"]);
  assert.equal(seen["rpc.server.call.duration"], undefined);
});

test("with delta temporality each reading has what was counted since the last one", async () => {
  const durations = new Durations(true);
  const read = async (): Promise<number[]> => {
    const { resourceMetrics } = await durations.collect();
    return resourceMetrics.scopeMetrics.flatMap(({ metrics: [metric] }) =>
      (metric?.dataPoints ?? []).map(({ value }) => value.count),
    );
  };
  const attributes = { method: "a" };
  durations.record("server", 1, attributes);
  durations.record("server", 1, attributes);
  assert.deepEqual(await read(), [2]);
  durations.record("server", 1, attributes);
  assert.deepEqual([await read(), await read()], [[1], []]);
});

test("beyond 2,000 histograms the rest is counted together", async () => {
  const durations = new Durations(false);
  for (let method = 0; method < 2500; method++) durations.record("client", 1, { method });
  const [metric] = (await durations.collect()).resourceMetrics.scopeMetrics.flatMap((scope) => scope.metrics);
  assert.equal(metric?.dataPoints.length, 2000);
  const last = metric?.dataPoints.at(-1);
  assert.deepEqual([last?.attributes, last?.value.count], [{ "otel.metric.overflow": true }, 501]);
});

test("where the caller decides, calls that are not sampled ask no sampler, keep their place in the trace, and are counted", async () => {
  const asked: string[] = [];
  const inner = new ParentBasedSampler({ root: new AlwaysOnSampler() });
  const sampler: Sampler = {
    shouldSample: (...args) => (asked.push(args[2]), inner.shouldSample(...args)),
    toString: () => "noting",
  };
  startTracing({ sampler });
  const durations = callDurations();
  const reader = new Reader({ metricProducers: [durations] });
  metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
  const stop = startTelemetry({ durations, parentDecides: true });
  const Shop = service("shop.Shop", { price: unary(string, string), stock: unary(string, string) });
  const seen: (SpanContext | undefined)[] = [];
  const server = createServer().handle(Shop, {
    price: (text) => shop.stock(text),
    stock(text) {
      seen.push(trace.getActiveSpan()?.spanContext());
      if (text === "none") throw new RpcError("not_found", "None");
      return text;
    },
  });
  const { port } = await server.listen();
  const client = createClient({ target: `127.0.0.1:${port}` });
  const shop = client.service(Shop);
  const caller = { traceId: "1".repeat(32), spanId: "2".repeat(16), traceFlags: 0 };
  const unsampled = trace.setSpanContext(context.active(), caller);
  assert.equal(await context.with(unsampled, () => shop.price("tea")), "tea");
  assert.deepEqual([asked, seen], [[], [{ ...caller, isRemote: true }]]);
  await assert.rejects(shop.stock("none"));
  assert.deepEqual(asked, ["shop.Shop/stock", "shop.Shop/stock"]);
  const histograms = histogramsOf(await reader.collect());
  for (const side of ["client", "server"]) {
    const counts = histograms[`rpc.${side}.call.duration`]?.map(([attributes, value]) => {
      const { "rpc.method": method, "rpc.status_code": status } = attributes as Record<string, string>;
      return `${method} ${status} ${(value as { count: number }).count}`;
    });
    assert.deepEqual(counts?.sort(), ["shop.Shop/price OK 1", "shop.Shop/stock NOT_FOUND 1", "shop.Shop/stock OK 1"]);
  }
  stop();
  await client.close();
  await server.close();
});

test("durations that are not ours are refused by name", () => {
  const durations = { collect: () => callDurations().collect() };
  assert.throws(() => startTelemetry({ durations }), /Option durations: expected the result of callDurations\(\)/);
});

test("a call that ends after the telemetry is counted, and starts no gauges", async () => {
  metrics.disable();
  const instruments = new LazyInstruments(undefined);
  instruments.stop();
  const reader = new Reader();
  metrics.setGlobalMeterProvider(new MeterProvider({ readers: [reader] }));
  const { method } = service("shop.Late", { method: unary(string, string) }).methods;
  instruments.recordCall("server", namesOf("server", { method }), undefined, 1, ROOT_CONTEXT);
  assert.deepEqual(Object.keys(histogramsOf(await reader.collect())), ["rpc.server.call.duration"]);
});
