import { run } from "../../../tooling/run.ts";
import { installOnce } from "../../../tooling/tools.ts";

/** Libraries that replace `http.request` or `fetch`. */
const packages = [
  "@opentelemetry/api@1.10.0",
  "@opentelemetry/context-async-hooks@3.2.0",
  "@opentelemetry/core@3.2.0",
  "@opentelemetry/sdk-trace@3.2.0",
  "@opentelemetry/instrumentation-http@0.303.0",
  "@opentelemetry/instrumentation-undici@0.37.0",
  "nock@15.0.7",
  "msw@3.0.13",
];

/** `INSTRUMENTATION` is a folder whose `node_modules` has the libraries. */
export async function install(): Promise<Readonly<Record<string, string>>> {
  const name = `instrumentation-${packages.map((one) => one.split("@").at(-1)).join("-")}`;
  const flags = ["--no-save", "--no-audit", "--no-fund", "--ignore-scripts"];
  return {
    INSTRUMENTATION: await installOnce(name, (to) => run("npm", ["install", "--prefix", to, ...flags, ...packages])),
  };
}
