// The configuration of docs/envoy.md, and the changes to it that imitate Istio.
import assert from "node:assert/strict";
import { codeBlock, replaced } from "../../../../../tooling/manual.ts";

const page = "docs/envoy.md";

/** Values of `retry_on`. */
export const istioPolicies = {
  default: "connect-failure,refused-stream,unavailable,cancelled",
  before124: "connect-failure,refused-stream,unavailable,cancelled,retriable-status-codes",
  narrow: replaced(codeBlock(page, "# orders.yaml"), /.*retryOn: (\S+).*/s, "$1"),
};

/** The page's configuration, changed only in its addresses. */
export function manualConfig(port: number, backends: readonly number[]): string {
  const config = codeBlock(page, "# envoy.yaml")
    .replace("0.0.0.0, port_value: 8080", `127.0.0.1, port_value: ${port}`)
    .replaceAll(/( +- endpoint:.*?)10\.0\.0\.(\d), port_value: 50051 }\n/gs, (_, start: string, host: string) => {
      const backend = backends[Number(host) - 1];
      return backend === undefined ? "" : `${start}127.0.0.1, port_value: ${backend} }\n`;
    });
  assert.doesNotMatch(config, /\b(?!127\.)\d+\.\d+\.\d+\.\d+/, "Every address must be on loopback");
  return config;
}

/** The caller's sidecar. Its health checks stand in for Kubernetes' readiness probes. */
export function outboundConfig(port: number, backends: readonly number[], policy: string): string {
  const retries = `$1retry_on: ${policy}\n$1retriable_status_codes: [503]\n$1num_retries`;
  const config = replaced(manualConfig(port, backends), /( +)retry_on:.*?num_retries/s, retries);
  return replaced(config, /( +)domains:/, "$1include_request_attempt_count: true\n$&");
}

/** A server's sidecar, which neither retries nor checks health. */
export function inboundConfig(port: number, backend: number): string {
  const config = replaced(manualConfig(port, [backend]), / +retry_policy:.*?\n(?= +http_filters:)/s, "");
  return replaced(config, /health_checks:.*?(?=load_assignment:)/s, "");
}
