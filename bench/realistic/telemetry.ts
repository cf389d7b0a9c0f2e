import { metrics } from "@opentelemetry/api";
import { MeterProvider, MetricReader } from "@opentelemetry/sdk-metrics";
import { NodeTracerProvider, ParentBasedSampler, TraceIdRatioBasedSampler } from "@opentelemetry/sdk-trace-node";
import { startTelemetry } from "pipit/opentelemetry";

class IdleReader extends MetricReader {
  protected async onForceFlush(): Promise<void> {}
  protected async onShutdown(): Promise<void> {}
}

/** Starts OpenTelemetry's SDK with metrics, and traces of a share of all calls. Nothing is exported. */
export function startSdk(share: number): void {
  const sampler = new ParentBasedSampler({ root: new TraceIdRatioBasedSampler(share) });
  new NodeTracerProvider({ sampler }).register();
  if (!metrics.setGlobalMeterProvider(new MeterProvider({ readers: [new IdleReader()] }))) {
    throw new Error("bench/package.json must pin the same version of @opentelemetry/api as the repository");
  }
  startTelemetry();
}
