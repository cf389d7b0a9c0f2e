import { installDebianPackages } from "../../../tooling/debian-packages.ts";
import { run } from "../../../tooling/run.ts";
import { installOnce } from "../../../tooling/tools.ts";

/** The SDK with its instrumentation of other libraries, and one of these. Their versions belong together. */
const instrumented = [
  "@opentelemetry/api@1.9.1",
  "@opentelemetry/auto-instrumentations-node@0.81.2",
  "@opentelemetry/sdk-node@0.223.3",
  "pino@10.4.0",
];

/** Prometheus from Debian; the test starts its own. `INSTRUMENTED` is the `node_modules` of a service with the SDK's automatic instrumentation. */
export async function install(): Promise<Record<string, string>> {
  await installDebianPackages({ prometheus: "prometheus", promtool: "prometheus" });
  const folder = await installOnce("opentelemetry-0.223.3", (to) =>
    run("npm", ["install", "--prefix", to, "--no-audit", "--no-fund", ...instrumented]),
  );
  return { INSTRUMENTED: `${folder}/node_modules` };
}
