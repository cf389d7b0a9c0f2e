// The configuration of docs/envoy.md, and the changes to it that imitate Istio.
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";

const page = readFileSync(new URL("../../../../docs/envoy.md", import.meta.url), "utf8");

function find(pattern: RegExp): string {
  return pattern.exec(page)?.[1] ?? assert.fail(`The page lacks ${pattern}`);
}

function replace(text: string, pattern: RegExp, replacement: string): string {
  assert.match(text, pattern);
  return text.replace(pattern, replacement);
}

/** Values of `retry_on`. */
export const istioPolicies = {
  default: "connect-failure,refused-stream,unavailable,cancelled",
  before124: "connect-failure,refused-stream,unavailable,cancelled,retriable-status-codes",
  narrow: find(/retryOn: (.*)/),
};

/** The page's configuration, changed only in its addresses. */
export function manualConfig(port: number, backends: readonly number[]): string {
  const config = find(/# envoy.yaml\n(.*?)```/s)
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
  const config = replace(manualConfig(port, backends), /( +)retry_on:.*?num_retries/s, retries);
  return replace(config, /( +)domains:/, "$1include_request_attempt_count: true\n$&");
}

/** A server's sidecar, which neither retries nor checks health. */
export function inboundConfig(port: number, backend: number): string {
  const config = replace(manualConfig(port, [backend]), / +retry_policy:.*?\n(?= +http_filters:)/s, "");
  return replace(config, /health_checks:.*?(?=load_assignment:)/s, "");
}
