import { context, propagation, trace } from "@opentelemetry/api";
import { AsyncLocalStorageContextManager } from "@opentelemetry/context-async-hooks";
import { CompositePropagator, W3CBaggagePropagator, W3CTraceContextPropagator } from "@opentelemetry/core";
import { TracerProvider, type TracerProviderOptions } from "@opentelemetry/sdk-trace";

/** Starts OpenTelemetry's tracing for this process, with the context manager and the propagators of `NodeSDK`. */
export function startTracing(options?: TracerProviderOptions): TracerProvider {
  const provider = new TracerProvider(options);
  const propagators = [new W3CTraceContextPropagator(), new W3CBaggagePropagator()];
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  propagation.setGlobalPropagator(new CompositePropagator({ propagators }));
  trace.setGlobalTracerProvider(provider);
  return provider;
}
