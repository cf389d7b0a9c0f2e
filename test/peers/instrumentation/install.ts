import { run } from "../../../tooling/run.ts";
import { installOnce } from "../../../tooling/tools.ts";

/** Libraries that replace `http.request` or `fetch`, in the newest versions that run on Node 20. */
const packages = [
  "@opentelemetry/api@1.9.1",
  "@opentelemetry/sdk-trace-node@2.12.2",
  "@opentelemetry/instrumentation-http@0.223.3",
  "@opentelemetry/instrumentation-undici@0.33.0",
  "nock@14.0.17",
  "msw@2.15.0",
];

/** `INSTRUMENTATION` is a folder whose `node_modules` has the libraries. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const name = `instrumentation-${packages.map((one) => one.split("@").at(-1)).join("-")}`;
  const flags = ["--no-save", "--no-audit", "--no-fund", "--ignore-scripts"];
  return {
    INSTRUMENTATION: await installOnce(name, (to) => run("npm", ["install", "--prefix", to, ...flags, ...packages])),
  };
}
