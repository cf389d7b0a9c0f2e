import { installDebianPackages } from "../../../tooling/debian-packages.ts";
import { installLibraries } from "../../../tooling/libraries.ts";

/** The SDK with its instrumentation of other libraries, and one of these. Their versions belong together. */
const instrumented = [
  "@opentelemetry/api@1.10.0",
  "@opentelemetry/auto-instrumentations-node@0.85.0",
  "@opentelemetry/exporter-metrics-otlp-proto@0.303.0",
  "@opentelemetry/exporter-prometheus@0.303.0",
  "@opentelemetry/sdk-metrics@3.2.0",
  "@opentelemetry/sdk-node@0.303.0",
  "pino@10.4.0",
];

/** Prometheus from Debian; the test starts its own. `INSTRUMENTED` is the `node_modules` of a service with the SDK's automatic instrumentation. */
export async function install(): Promise<Record<string, string>> {
  await installDebianPackages({ prometheus: "prometheus", promtool: "prometheus" });
  return { INSTRUMENTED: `${await installLibraries("opentelemetry", instrumented)}/node_modules` };
}
