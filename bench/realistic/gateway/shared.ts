/** What both gateways share: the request schema, OpenTelemetry's SDK, and counters of their work. */
import { createInterface } from "node:readline";
import { SpanKind } from "@opentelemetry/api";
import type { SpanProcessor } from "@opentelemetry/sdk-trace";
import { z } from "zod";
import { startTracing as startSdk } from "../../../tooling/tracing.ts";

/** What a gateway has done. It prints these counters for each line that it reads. */
export const counters = { serverSpans: 0, clientSpans: 0, interceptedCalls: 0, interceptedMs: 0 };

/** The rules for a request. Enums, oneofs and 64-bit integers pass through, because each library decodes them differently. */
export const requestSchema = z.object({
  profile: z.looseObject({
    name: z.string().min(1).max(100),
    score: z.number(),
    weight: z.number().positive(),
    active: z.boolean(),
    age: z.int().min(0).max(150),
    items: z.array(z.looseObject({ name: z.string().min(1) })).max(100),
  }),
});

/** Counts a call that the server's interceptor has timed. */
export function recordCall(startMs: number): void {
  counters.interceptedCalls++;
  counters.interceptedMs += performance.now() - startMs;
}

/**
 * Starts the SDK. It counts the spans that continue the caller's trace, and exports nothing.
 * grpc-js gets no spans if bench/package.json pins a newer `@opentelemetry/api` than the repository has.
 */
export function startTracing(): void {
  const counting: SpanProcessor = {
    onStart() {},
    onEnd({ kind, parentSpanContext: parent }) {
      if (parent === undefined) return;
      if (kind === SpanKind.SERVER && parent.isRemote) counters.serverSpans++;
      if (kind === SpanKind.CLIENT && !parent.isRemote) counters.clientSpans++;
    },
    async forceFlush() {},
    async shutdown() {},
  };
  startSdk({ spanProcessors: [counting] });
}

/** Prints the gateway's port, and from then on its counters on request. */
export function reportReady(port: number | undefined): void {
  console.log(String(port));
  createInterface({ input: process.stdin }).on("line", () => console.log(JSON.stringify(counters)));
}
